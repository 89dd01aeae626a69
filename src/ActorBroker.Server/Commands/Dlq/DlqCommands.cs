using System.Collections.Concurrent;
using System.CommandLine;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq list</c> names the topics and queues with dead letters, and <c>dlq show</c> prints these with their reasons.</summary>
internal static class DlqCommands
{
    /// <summary>The list checks this many topics or queues at the same time.</summary>
    private const int MaxParallel = 16;

    private static readonly string[] TopicColumns = ["TOPIC", "RECORDS", "SENT-BACK"];
    private static readonly string[] LetterColumns = ["PARTITION", "OFFSET", "FROM", "GROUP", "DELIVERIES", "KEY", "TIME", "REASON"];

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "list", $"List the topics and queues that have dead letters or {TopicConfigs.AcceptsDeadLetters}=true");
        return command.Runs(async (client, output, cancellation) =>
        {
            var topics = await new TopicAdmin(client).AllAsync(cancellation);
            var queues = (await new ExchangeAdmin(client).RoutesAsync(null, cancellation)).Queues.ToDictionary(queue => queue.Name);
            string[] names = [.. topics.Where(t => !t.IsInternal).Select(t => t.Name).OfType<string>()];
            HashSet<string> accepting = [.. await DeadLetterTopics.AcceptingAsync(client, names, cancellation)];
            var rows = new ConcurrentDictionary<string, object?[]>();
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation };
            await Parallel.ForEachAsync(names.Union(queues.Keys), parallel, async (name, token) =>
            {
                if (queues.TryGetValue(name, out var queue))
                {
                    var letters = new DeadLetterQueue(client, queue);
                    var count = queue.Broker.IsNone ? Unknown(letters.DisplayName, "it has no leader") : await CountAsync(letters, token);
                    if (count > 0 || accepting.Contains(name)) rows[name] = [letters.DisplayName, count, null];
                }
                else if (accepting.Contains(name) || await DeadLetterTopics.HasLettersAsync(client, name, Warn, token))
                    rows[name] = await RowOfAsync(client, name, token);
            });
            output.Rows(TopicColumns, rows.OrderBy(row => row.Key, StringComparer.Ordinal).Select(row => row.Value));
        });

        async Task<long?> CountAsync(DeadLetterQueue queue, CancellationToken cancellation)
        {
            try
            {
                return await queue.CountAsync(cancellation);
            }
            catch (KafkaException e)
            {
                // A user who may not read a queue can't handle its dead letters either, so that needs no warning.
                return e.Code is ErrorCode.TopicAuthorizationFailed ? null : Unknown(queue.DisplayName, e.Message);
            }
        }

        long? Unknown(string queue, string why)
        {
            Warn($"{queue} may have dead letters, but can't be read: {why}");
            return null;
        }

        void Warn(string text)
        {
            lock (io) io.Warn(text);
        }
    }

    public static Command Show(CommandIo io)
    {
        var command = new ClusterVerb(io, "show", "Show the records of a dead-letter topic or queue, and why they are there");
        var flags = new DlqFilterFlags(command);
        var max = command.Flag<int>("--max-messages", "Show at most this many records", otherwise: () => 100);
        var source = Names.One(command, "TOPIC", "The dead-letter topic or queue", "-t");
        var host = QueuesCommands.HostFlag(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var names = await RouteNames.ReadAsync(client, cancellation);
            var filter = flags.Read(origin => names.Resolve(host.Value, origin));
            var rows = new List<object?[]>();
            if (await DeadLetterQueue.ResolveAsync(client, names, host.Value, source.Required, cancellation) is { } queue)
            {
                var scan = await queue.ScanAsync(filter, [], long.MaxValue, Math.Max(max.Value, 1), cancellation);
                foreach (var letter in scan.Letters)
                {
                    var info = DeadLetterInfo.Read(Array.ConvertAll(letter.Headers, header => new RecordHeader(header.Name, header.Value)));
                    rows.Add(RowOf(0, letter.Offset, letter.TimestampMs, letter.Key, info, names));
                }

                if (rows.Count < max.Value && queue.Shortfall(scan) is { } warning) io.Warn(warning);
            }
            else
                await foreach (var record in (await TopicRange.OfAsync(client, source.Required, cancellation)).ReadAsync(cancellation))
                {
                    var info = DeadLetterInfo.Read(record.Headers);
                    if (!filter.Matches(info, record.Key, record.TimestampMs)) continue;
                    rows.Add(RowOf(record.Partition.Partition, record.Offset, record.TimestampMs, record.Key, info, names));
                    if (rows.Count >= max.Value) break;
                }

            output.Rows(LetterColumns, rows);
        });
    }

    private static async Task<object?[]> RowOfAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        var range = await TopicRange.OfAsync(client, topic, cancellation);
        var progress = await RedriveProgress.FetchAsync(client, [.. range.Starts.Keys], cancellation);
        var pending = range.Starts.Sum(start =>
            progress.GetValueOrDefault(start.Key, RedriveProgress.None).CountPending(start.Value.Value, range.Ends[start.Key].Value));
        return [topic, range.Size, range.Size - pending];
    }

    private static object?[] RowOf(int partition, Offset offset, long timestampMs, byte[]? key, DeadLetterInfo? info, RouteNames names) =>
    [
        partition, offset.Value, OriginOf(info, names), info?.Group, info?.DeliveryCount, ((RecordKey?)key)?.ToString(),
        RecordView.TimeOf(timestampMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture),
        info switch
        {
            null or { Reason: DeadLetterReason.Unknown } => info?.Message,
            { Message: null } => DeadLetterInfo.NameOf(info.Reason),
            _ => $"{DeadLetterInfo.NameOf(info.Reason)}: {info.Message}",
        },
    ];

    private static string? OriginOf(DeadLetterInfo? info, RouteNames names)
    {
        var origin = info?.Topic is { } topic ? names.Display(topic) : null;
        return info?.Offset is null ? origin : $"{origin}-{info.Partition}@{info.Offset}";
    }
}
