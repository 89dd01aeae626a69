using System.CommandLine;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq redrive</c> sends dead letters back to the topics and queues from which they came.</summary>
internal static class DlqRedrive
{
    /// <summary>This group stores the <see cref="RedriveProgress"/> in each dead-letter topic.</summary>
    public const string Group = "actorbroker-redrive";

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "redrive",
            $"Send dead letters back to their origins. They leave a queue; for a topic, the group {Group} remembers which were sent");
        var dryRun = command.Switch("--dry-run", "Only count the records for each origin");
        var filter = new DlqFilterFlags(command);
        var to = command.Flag<string[]>("--to", "A topic or queue that may get records; may be repeated. Needed with ACLs", "NAME");
        var skipOthers = command.Switch(
            "--skip-others", "Skip the selected records that can't be sent, or that --to does not permit; in a topic, for good");
        var source = Names.One(command, "TOPIC", "The dead-letter topic or queue", "-t");
        var host = QueuesCommands.HostFlag(command);
        return command.Runs(async (client, _, cancellation) =>
        {
            var names = await RouteNames.ReadAsync(client, cancellation);
            var selected = filter.Read(Resolve);
            string[] named = selected.Origin is { } origin && to.Value.Length == 0 ? [origin] : Array.ConvertAll(to.Value, Resolve);
            var queue = await DeadLetterQueue.ResolveAsync(client, names, host.Value, source.Required, cancellation);
            var run = new RedriveRun(io, queue?.DisplayName ?? source.Required, names)
            {
                Filter = selected,
                Targets = await RedriveTargets.OfAsync(client, named, cancellation),
                IsDryRun = dryRun.Value,
                SkipsOthers = skipOthers.Value,
            };
            if (queue is not null) await MoveAsync(io, queue, run, cancellation);
            else await new TopicRedrive(client, source.Required, run).RunAsync(cancellation);
            run.Summarize();

            string Resolve(string given) => names.Resolve(host.Value, given);
        });
    }

    /// <summary>A request has a time limit, so a long queue needs several rounds. Each round finds the origins, and then moves their
    /// messages.</summary>
    private static async Task MoveAsync(CommandIo io, DeadLetterQueue queue, RedriveRun run, CancellationToken cancellation)
    {
        var scan = await queue.ScanAsync(run.Filter, [], long.MaxValue, maxReturned: 0, cancellation);
        foreach (var outcome in Sendable(scan).Where(outcome => !run.Targets.IsPermitted(outcome.Origin!)))
            run.NotPermitted(outcome.Origin!, outcome.Count);
        run.CheckForged();

        // The messages that were ready at the start and are not moved yet. Letters that arrive meanwhile are behind them.
        var left = scan.Messages;
        while (!run.IsDryRun && OriginsOf(scan) is [_, ..] origins)
        {
            scan = await queue.ScanAsync(run.Filter, origins, left, maxReturned: 0, cancellation);
            var moved = Array.FindAll(scan.Outcomes, outcome => outcome.IsMoved);
            foreach (var outcome in moved) run.Sent(outcome.Origin!, outcome.Count);
            scan = scan with { Messages = Math.Min(scan.Messages, left) };
            if (moved.Length == 0 || scan.Examined >= scan.Messages) break;
            left -= moved.Sum(outcome => outcome.Count);
            scan = await queue.ScanAsync(run.Filter, [], left, maxReturned: 0, cancellation);
            scan = scan with { Messages = Math.Min(scan.Messages, left) };
        }

        foreach (var outcome in Sendable(scan).Where(outcome => run.IsDryRun && run.Targets.IsPermitted(outcome.Origin!)))
            run.Sent(outcome.Origin!, outcome.Count);
        foreach (var outcome in scan.Outcomes.Where(outcome => outcome.Obstacle is not null))
            run.Skipped(outcome.Count == 1 ? "1 message" : $"Each of {outcome.Count} messages", outcome.Obstacle!, outcome.Count);
        if (queue.Shortfall(scan) is { } warning) io.Warn(warning);

        string[] OriginsOf(RedriveQueueResponse found) => [.. Sendable(found).Select(each => each.Origin!).Where(run.Targets.IsPermitted)];
    }

    private static IEnumerable<RedriveQueueResponse.Outcome> Sendable(RedriveQueueResponse scan) =>
        scan.Outcomes.Where(outcome => outcome is { Obstacle: null, IsMoved: false });
}
