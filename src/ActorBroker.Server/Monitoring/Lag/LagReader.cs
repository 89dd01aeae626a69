using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Monitoring;

/// <summary>Turns the positions of consumers into their lags, for commands, metrics, the dashboard and alarms. This class is not
/// thread-safe.</summary>
/// <remarks>Read the positions before the logs, so that a lag can only be too large by what arrived in between.</remarks>
/// <inheritdoc cref="RecordAges" path="/param"/>
internal sealed class LagReader(BrokerQueries queries, int maxReads)
{
    /// <summary>How long a single measurement waits for a leader that is new.</summary>
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(5);

    private readonly RecordAges _ages = new(queries, maxReads);

    /// <summary>Measures once, as a command does: it reads every timestamp, and waits briefly for new leaders.</summary>
    /// <param name="warn">Gets the reasons why figures are unknown.</param>
    public static async Task<List<ConsumerLag>> MeasureOnceAsync(
        KafkaClient client, IReadOnlyList<ConsumerState> consumers, Action<string> warn, CancellationToken cancellation)
    {
        var reasons = new ConcurrentQueue<string>();
        var reader = new LagReader(new(client, client.Options.RetryTimeout, reasons.Enqueue), int.MaxValue);
        var started = client.Options.Time.GetTimestamp();
        var logs = await reader.LogsOfAsync(consumers, cancellation);
        while (!logs.HasAllLeaders && client.Options.Time.GetElapsedTime(started) < LeaderWait)
        {
            await Task.Delay(client.Options.RetryBackoff, client.Options.Time, cancellation);
            reasons.Clear();
            logs = await reader.LogsOfAsync(consumers, cancellation);
        }
        var lags = await reader.MeasureAsync(consumers, logs, cancellation);
        foreach (var reason in reasons.Distinct()) warn($"Some lag values are unavailable: {reason}");
        return lags;
    }

    /// <summary>Computes a lag from what was read.</summary>
    /// <param name="ageOf">Returns the age in seconds of the first record from an offset on, or null if it is unknown.</param>
    public static ConsumerLag Measure(ConsumerState consumer, LogRanges logs, Func<TopicPartition, long, double?> ageOf)
    {
        List<PartitionLag> partitions =
        [
            .. from topic in consumer.Topics.Order(StringComparer.Ordinal)
               from partition in logs.Topics.GetValueOrDefault(topic)?.Partitions ?? []
               select In(new(topic, partition.Index)),
        ];
        var total = consumer.Queue is { } queue ? LagOf(queue.Statistics)
            : consumer.Positions is null ? Lag.Unknown
            : Lag.Sum(partitions.Select(each => each.Lag));
        return new(consumer, partitions, total);

        PartitionLag In(TopicPartition partition)
        {
            Position? position = consumer.Positions?.TryGetValue(partition, out var stored) == true ? stored : null;
            var range = logs.Of(partition);
            var lag = (position, range) switch
            {
                _ when consumer.Queue is { } own => LagOf(own.Statistics),
                (_, null) => Lag.Unknown,
                (null, _) when consumer.Positions is null => Lag.Unknown,
                (null, { } log) => Lag.Uncommitted(log.Start, log.End),
                ({ Pending: { } pending } at, { } log) => Lag.Exactly(pending, AgeAt(partition, at, log)),
                ({ } at, { } log) => Lag.Behind(at.Offset, log.End, AgeAt(partition, at, log)),
            };
            return new(partition, position?.Offset, range?.End, lag);
        }

        double? AgeAt(TopicPartition partition, Position position, LogRange log) =>
            FirstUnread(position, log) is { } offset ? ageOf(partition, offset) : 0;
    }

    /// <summary>Reads the logs that these consumers read.</summary>
    private async Task<LogRanges> LogsOfAsync(IEnumerable<ConsumerState> consumers, CancellationToken cancellation)
    {
        string[] names = [.. consumers.SelectMany(consumer => consumer.Topics).Distinct()];
        var topics = names.Length == 0 ? [] : (await new TopicAdmin(queries.Client).ListAsync(names, cancellation)).Response.Topics;
        return await LogRanges.ReadAsync(queries, topics, skipped: [], cancellation);
    }

    /// <returns>The lags, in the order of the consumers.</returns>
    public async Task<List<ConsumerLag>> MeasureAsync(
        IReadOnlyList<ConsumerState> consumers, LogRanges logs, CancellationToken cancellation)
    {
        var unread =
            from consumer in consumers
            where consumer is { Queue: null, Positions: not null }
            from stored in consumer.Positions!
            let log = logs.Of(stored.Key)
            let offset = log is { } known ? FirstUnread(stored.Value, known) : null
            where offset is not null
            orderby log!.Value.End - offset descending
            select (stored.Key, offset!.Value);
        var ages = await _ages.FindAsync([.. unread.Distinct()], logs, cancellation);
        return [.. consumers.Select(consumer => Measure(consumer, logs, AgeOf))];

        double? AgeOf(TopicPartition partition, long offset) => ages.TryGetValue((partition, offset), out var age) ? age : null;
    }

    /// <returns>Null if the log has no record that the consumer has yet to finish.</returns>
    private static long? FirstUnread(Position position, LogRange log) =>
        Math.Max(position.Offset, log.Start) is var first && first < log.End ? first : null;

    /// <summary>A queue counts its own messages. Those that a consumer holds are not finished either.</summary>
    private static Lag LagOf(QueueStatistics? queue) =>
        queue is null ? Lag.Unknown : Lag.Exactly(queue.Ready + queue.Unacknowledged, queue.HeadAge?.TotalSeconds);
}
