using ActorBroker.Client;
using ActorBroker.Streams;
using Akka.Actor;

namespace ActorBroker.Tests.Support.HistoryClient;

/// <summary>An instance of a topology that counts views, whose values are "USER NUMBER". Each line of the input is a query for some users,
/// and the end of the input stops the instance.</summary>
internal static class Counting
{
    public static async Task RunAsync(Dictionary<string, string> options)
    {
        var answers = Console.Out;
        Console.SetOut(Console.Error); // Akka writes its log to the standard output.
        var topology = new Topology("shop");
        var views = topology.Stream<string>("views").Repartition("by-user", view => view.Split(' ')[0]);
        var counts = views.Count("counts");
        var windows = views.Tumbling(TimeSpan.FromSeconds(1), grace: TimeSpan.Zero).Count("windows", finalOnly: true);
        views.JoinTable("named", topology.Stream<string>("names"), (view, name) => $"{view} {name}");

        var system = ActorSystem.Create("shop", $$"""
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            actorbroker.client {
              bootstrap.servers = "{{options["bootstrap"]}}"
              request.timeout.ms = 10000
              transaction.timeout.ms = 5000
              {{(options["protocol"] == "classic" ? "session.timeout.ms = 4000, heartbeat.interval.ms = 500" : "")}}
            }
            """);
        // No source partition becomes idle, so a fault can't make a record late.
        var running = await topology.StartAsync(system, new(options["state"])
        {
            FailurePolicy = FailurePolicy.DeadLetter(topology.DeadLetterTopic, maxAttempts: 1),
            IdleTimeout = TimeSpan.FromHours(1),
            CommitInterval = TimeSpan.FromMilliseconds(200),
            PurgeInterval = TimeSpan.FromSeconds(2),
        });
        var queries = Task.Run(async () =>
        {
            while (Console.ReadLine() is { } users) await answers.WriteLineAsync(await AnswerAsync(users.Split(' ')));
        });
        await await Task.WhenAny(queries, running.Completion);
        await system.Terminate();
        await running.Completion;

        async Task<string> AnswerAsync(string[] users)
        {
            try
            {
                return string.Join(' ', await Task.WhenAll(users.Select(async user =>
                    $"{await running.AskAsync(counts, user)}/{(await running.AskAsync(windows, user)).Sum(window => window.Value)}")));
            }
            catch (TimeoutException e)
            {
                return $"timeout: {e.Message.ReplaceLineEndings(" ")}";
            }
        }
    }
}
