using System.CommandLine;
using ActorBroker.Client.Connections;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq discard</c> drops pending dead letters instead of sending them back.</summary>
internal static class DlqDiscard
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "discard",
            "Discard dead letters by removing them from a queue or, in a topic, marking them as handled so that they are not redriven");
        var dryRun = command.Switch("--dry-run", "Count the matching dead letters without discarding them");
        var flags = new DlqFilterFlags(command);
        var all = command.Switch("--all", "Discard all pending dead letters");
        var source = Names.One(command, "TOPIC", "The dead-letter topic or queue", "-t");
        var host = QueuesCommands.HostFlag(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (flags.HasSelection == all.Value)
                throw new UsageException("Specify either --all or a filter such as --cause, --origin, --reason or --offsets");
            var names = await RouteNames.ReadAsync(client, cancellation);
            var filter = flags.Read(origin => names.Resolve(host.Value, origin));
            var queue = await DeadLetterQueue.ResolveAsync(client, names, host.Value, source.Required, cancellation);
            var name = queue?.DisplayName ?? source.Required;
            var (count, shortfall) = queue is null
                ? new(await MarkAsync(client, name, filter, dryRun.Value, cancellation), Shortfall: null)
                : await DiscardAsync(queue, filter, all.Value, dryRun.Value, cancellation);
            if (shortfall is not null) io.Warn(shortfall);
            DlqFilterFlags.CheckOffsets(io, filter, count, name);
            var deadLetters = $"{count} dead letter{(count == 1 ? "" : "s")}";
            var limit = queue is not null && all.Value ? "up to " : ""; // The count includes ordinary messages, which stay.
            output.Result(
                new
                {
                    source = queue?.Name ?? name,
                    displayName = name,
                    isQueue = queue is not null,
                    isDryRun = dryRun.Value,
                    discarded = count,
                    isPartial = shortfall is not null,
                },
                dryRun.Value ? $"Would discard {limit}{deadLetters} from '{name}'." : $"Discarded {deadLetters} from '{name}'.");
        });
    }

    private static async Task<long> MarkAsync(
        KafkaClient client, string topic, DeadLetterFilter filter, bool isDryRun, CancellationToken cancellation)
    {
        var deadLetters = await TopicDeadLetters.OpenAsync(client, topic, cancellation);
        var count = 0L;
        var after = await deadLetters.PlanAsync(
            (record, info) =>
            {
                var isSelected = filter.Matches(TopicDeadLetters.PositionOf(record), info, record.Key, record.TimestampMs);
                if (isSelected) count++;
                return Task.FromResult(!isSelected);
            },
            cancellation);
        if (count > 0 && !isDryRun) await deadLetters.CommitAsync(after, cancellation);
        return count;
    }

    private static async Task<Result> DiscardAsync(
        DeadLetterQueue queue, DeadLetterFilter filter, bool isAll, bool isDryRun, CancellationToken cancellation)
    {
        long? ready = isAll ? await CountAllAsync(queue, cancellation) : null;
        if (!isDryRun) return await RemoveAsync(queue, filter, cancellation);
        if (ready is { } count) return new(count, Shortfall: null);
        var scan = await queue.ScanAsync(queue.Request(filter), cancellation);
        var deadLetters = scan.Outcomes.Where(outcome => outcome.Obstacle != Redrive.NotADeadLetter || filter.Offsets is not null);
        var rest = $". Without --dry-run, the command may discard up to {scan.Messages - scan.Examined} more";
        return new(deadLetters.Sum(outcome => outcome.Count), queue.Shortfall(filter, scan) is { } shortfall ? shortfall + rest : null);
    }

    /// <summary>Returns the number of ready messages.</summary>
    /// <exception cref="InvalidDataException">The first is not a dead letter, so the user may have named a work queue by
    /// mistake.</exception>
    private static async Task<long> CountAllAsync(DeadLetterQueue queue, CancellationToken cancellation)
    {
        var scan = await queue.ScanAsync(queue.Request(new()) with { MaxReturned = 1 }, cancellation);
        return scan.DeadLetters is [var first] && StoredDeadLetter.Of(first).Info is null
            ? throw new InvalidDataException(
                $"The first message in queue '{queue.DisplayName}' is not a dead letter. To remove all messages anyway, use: actorbroker "
                + "queues purge")
            : scan.Messages;
    }

    /// <summary>A request examines a limited number of messages, so a long queue needs several rounds.</summary>
    private static async Task<Result> RemoveAsync(DeadLetterQueue queue, DeadLetterFilter filter, CancellationToken cancellation)
    {
        var total = 0L;
        // The messages that were ready at the start and are not removed yet. Dead letters that arrive meanwhile are behind them.
        var left = long.MaxValue;
        while (true)
        {
            var scan = await queue.ScanAsync(queue.Request(filter) with { MaxExamined = left, Discards = true }, cancellation);
            var removed = DeadLetterQueue.CountSelected(scan);
            total += removed;
            left = Math.Min(left, scan.Messages);
            var shortfall = total == filter.Offsets?.Length ? null : queue.Shortfall(filter, scan with { Messages = left });
            if (shortfall is null || removed == 0) return new(total, shortfall);
            left -= removed;
        }
    }

    /// <param name="Shortfall">A warning if some messages of a queue were not examined, or null.</param>
    private readonly record struct Result(long Count, string? Shortfall);
}
