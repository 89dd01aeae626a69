using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster problems</c> lists what the dashboard's overview and the alarms report.</summary>
internal static class ClusterProblemsCommand
{
    /// <summary>The command reads only once, so it spends more time on this than the dashboard.</summary>
    private static readonly TimeSpan DeadLetterSearch = TimeSpan.FromSeconds(15);

    public static Command Create(CommandIo io) => new ClusterVerb(
        io, "problems", "List broker, disk, consumer and dead-letter problems; exits with code 1 if any are found")
        .Runs(async (client, output, cancellation) =>
        {
            var history = new ClusterHistory();
            var reader = new ClusterReader(client, update => update(history), Warn) { DeadLetterSearch = DeadLetterSearch };
            if (await reader.TryReadAsync(hasTopics: () => { }, cancellation) is { } failure) throw new IOException(failure);

            var rules = await RulesAsync(io, client, history, cancellation);
            var finder = new ClusterProblems(history, rules, io.Time.GetUtcNow().ToUnixTimeMilliseconds());
            var problems = finder.Find();
            if (output.IsJson) output.Json(problems);
            else if (problems.Count == 0) output.Line("No problems found.");
            else foreach (var problem in problems) output.Line(problem.Text);

            foreach (var caveat in finder.Caveats()) io.Warn(caveat);
            return problems.Count == 0 ? ExitCode.Ok : ExitCode.Failed;

            void Warn(string reason)
            {
                lock (io) io.Warn($"Some statistics are unavailable: {reason}");
            }
        });

    private static async Task<ProblemRules> RulesAsync(
        CommandIo io, KafkaClient client, ClusterHistory history, CancellationToken cancellation)
    {
        Dictionary<string, string?> configs = [];
        var running = history.Brokers.Where(each => !history.Health!.UnreachableBrokers.Contains(each.BrokerId.Value));
        try
        {
            foreach (var broker in running.Take(1))
                configs = (await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Broker, $"{broker.BrokerId}", cancellation))
                    .ToDictionary(config => config.Name, config => config.Value);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            io.Warn("Using the default lag rules, because reading the configured rules requires the DescribeConfigs permission on the "
                + "cluster.");
        }
        return ProblemRules.Of(key => configs.GetValueOrDefault(key) ?? Reference.Settings[key]);
    }
}
