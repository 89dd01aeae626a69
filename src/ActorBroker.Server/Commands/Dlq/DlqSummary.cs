using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq summary</c> groups the pending letters of topics and queues by their causes.</summary>
internal static class DlqSummary
{
    /// <summary>The table shows this many characters of a message.</summary>
    private const int MessageWidth = 100;

    private static readonly string[] Columns = ["SOURCE", "CAUSE", "COUNT", "ORIGIN", "GROUP", "REASON", "FIRST", "LAST", "MESSAGE"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "summary", "Count pending dead letters, grouped by cause");
        var maxExamined = command.Flag<int>("--max-examined", "Examine at most this many dead letters per source", "COUNT", () => 10_000);
        var maxCauses = command.Flag<int>("--max-causes", "Show at most this many causes for each source", "COUNT", () => 100);
        var given = Names.Any(command, "TOPIC", "Dead-letter topics or queues; default: everything shown by 'dlq list'", "-t");
        var host = QueuesCommands.HostFlag(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (maxExamined.Value < 1 || maxCauses.Value < 1)
                throw new UsageException($"{maxExamined.Name} and {maxCauses.Name} must be at least 1");
            var isNamed = given.All.Length > 0;
            if (!isNamed && host.Value != QueueAdmin.DefaultHost) throw new UsageException($"{host.Name} requires a queue name");
            var warn = DeadLetterSource.WarningsTo(io);
            var names = await RouteNames.ReadAsync(client, cancellation);
            var reader = new Reader(client, names, maxExamined.Value, maxCauses.Value, warn);
            var sources = isNamed ? [] : await DeadLetterSource.FindAsync(client, warn, cancellation);
            // FindAsync has already warned about the queues that can't be read.
            sources.RemoveAll(source => source is { Queue: not null, Messages: null });
            foreach (var name in given.All.Distinct())
            {
                var queue = await DeadLetterQueue.ResolveAsync(client, names, host.Value, name, cancellation);
                sources.Add(new(queue?.Name ?? name, queue));
            }

            var read = await DeadLetterSource.ReadEachAsync<List<Row>>(
                sources, isNamed ? reader.ReadAsync : reader.ReadOrWarnAsync, cancellation);
            var rows = read.SelectMany(each => each);
            if (output.IsJson) output.Json(rows);
            else output.Table(Columns, rows.Select(CellsOf));
        });
    }

    private static object?[] CellsOf(Row row) =>
    [
        row.DisplayName, row.Cause, row.IsPartial ? $"{row.Count}+" : $"{row.Count}", row.OriginDisplayName, row.Group, row.Reason,
        row.FirstTime, row.LastTime, Shorten(string.Join(": ", new[] { row.ExceptionType, row.Message }.OfType<string>()), MessageWidth),
    ];

    private static string? Shorten(string? text, int length) =>
        text?.Length > length ? string.Concat(text.AsSpan(0, char.IsLowSurrogate(text[length]) ? length - 1 : length), "...") : text;

    /// <summary>One cause in one source. The property names are the JSON fields.</summary>
    /// <param name="Source">The argument for the other <c>dlq</c> commands.</param>
    /// <param name="Reason">Null for records that are not dead letters.</param>
    /// <param name="Message">The message of the first letter.</param>
    /// <param name="IsPartial">True if the source has more pending letters than its rows count.</param>
    /// <param name="Filter">The flags that select exactly the letters of this cause.</param>
    private sealed record Row(
        string Source, string DisplayName, bool IsQueue, string Cause, string? Origin, string? OriginDisplayName, string? Group,
        string? Reason, string? ExceptionType, string? Message, long Count, string? FirstTime, string? LastTime, bool IsPartial,
        string[] Filter);

    private sealed class Reader(KafkaClient client, RouteNames names, int maxExamined, int maxCauses, Action<string> warn)
    {
        public async Task<List<Row>> ReadOrWarnAsync(DeadLetterSource source, CancellationToken cancellation)
        {
            try
            {
                return await ReadAsync(source, cancellation);
            }
            catch (Exception e) when (e is KafkaException or IOException or TimeoutException or CorruptRecordException)
            {
                // One unreadable source must not hide the others.
                warn($"Could not check '{source.DisplayName}' for pending dead letters: {e.Message}");
                return [];
            }
        }

        public async Task<List<Row>> ReadAsync(DeadLetterSource source, CancellationToken cancellation)
        {
            var tally = new CauseTally(maxCauses);
            var hasMore = source.Queue is { } queue
                ? await CountAsync(queue, tally, cancellation)
                : await CountAsync(source.Name, tally, cancellation);
            if (hasMore) warn($"Only the first {tally.Examined} pending dead letters in '{source.DisplayName}' were examined");
            if (tally.HasOmittedCauses) warn(
                $"'{source.DisplayName}' has more than {maxCauses} causes. Increase --max-causes to see them all");
            return [.. tally.Causes.Select(cause => RowOf(source, cause, isPartial: hasMore || tally.HasOmittedCauses))];
        }

        /// <returns>True if there are further letters.</returns>
        private async Task<bool> CountAsync(DeadLetterQueue queue, CauseTally tally, CancellationToken cancellation)
        {
            var scan = await queue.ScanAsync(queue.Request(new()) with { MaxReturned = maxExamined }, cancellation);
            foreach (var deadLetter in scan.DeadLetters) tally.Add(StoredDeadLetter.Of(deadLetter));
            return scan.Examined < scan.Messages;
        }

        /// <returns>True if there are further letters.</returns>
        private async Task<bool> CountAsync(string topic, CauseTally tally, CancellationToken cancellation)
        {
            var deadLetters = await TopicDeadLetters.OpenAsync(client, topic, cancellation);
            await foreach (var record in deadLetters.ReadPendingAsync(deadLetters.Log, cancellation))
            {
                if (tally.Examined == maxExamined) return true;
                tally.Add(StoredDeadLetter.Of(record, maxValueBytes: 0));
            }

            return false;
        }

        private Row RowOf(DeadLetterSource source, CauseTally.Cause cause, bool isPartial)
        {
            var info = cause.Sample;
            var origin = info?.Topic;
            // The cause alone selects the letters. With ACLs, a redrive also needs the name of the origin.
            var isNameable = origin is not null && TopicNames.IsLegal(origin) && names.Resolve(QueueAdmin.DefaultHost, origin) == origin;
            return new(
                source.Name, source.DisplayName, source.Queue is not null, cause.Id, origin, origin is null ? null : names.Display(origin),
                info?.Group, info is null ? null : DeadLetterInfo.NameOf(info.Reason), info?.ExceptionType,
                Shorten(info?.Message, DeadLetterInfo.MaxMessageLength), cause.Count, StoredDeadLetter.TimeOf(cause.FirstMs),
                StoredDeadLetter.TimeOf(cause.LastMs), isPartial,
                isNameable ? [$"--origin={origin}", $"--cause={cause.Id}"] : [$"--cause={cause.Id}"]);
        }
    }
}
