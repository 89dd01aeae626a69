using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Monitoring;

/// <summary>The log start offset and the high watermark of a partition.</summary>
internal readonly record struct LogRange(long Start, long End);

/// <summary>The offsets that the partitions of some topics hold at one time.</summary>
/// <param name="Topics">The topics, by name.</param>
/// <param name="Known">The ranges, without the partitions whose leader did not respond.</param>
internal sealed record LogRanges(
    IReadOnlyDictionary<string, MetadataResponse.Topic> Topics, IReadOnlyDictionary<TopicPartition, LogRange> Known)
{
    private static readonly TimeSpan FilterTimeout = TimeSpan.FromSeconds(5);

    /// <summary>True if only partitions without a leader are missing.</summary>
    public bool HasAllLeaders => Known.Count == Topics.Values.Sum(topic => topic.Partitions.Count(each => !each.LeaderId.IsNone));

    public LogRange? Of(TopicPartition partition) => Known.TryGetValue(partition, out var range) ? range : null;

    /// <summary>The range of each partition of a topic, or null where it is unknown.</summary>
    public IEnumerable<LogRange?> RangesOf(MetadataResponse.Topic topic) =>
        topic.Partitions.Select(partition => Of(new(topic.Name!, partition.Index)));

    /// <summary>Returns the names of the topics that are not known to be empty, with two requests per broker.</summary>
    /// <remarks>It reports no failure. The affected topics stay in the result, so the caller retries or fails when it reads
    /// them.</remarks>
    public static async Task<HashSet<string>> WithoutEmptyAsync(
        KafkaClient client, IEnumerable<MetadataResponse.Topic> topics, CancellationToken cancellation)
    {
        var logs = await ReadAsync(new(client, FilterTimeout, Warn: _ => { }), topics, skipped: [], cancellation);
        return [.. logs.Topics.Values.Where(MayHaveRecords).Select(topic => topic.Name!)];

        bool MayHaveRecords(MetadataResponse.Topic topic) => logs.RangesOf(topic).Any(log => log is null || log?.Start < log?.End);
    }

    /// <param name="skipped">Brokers that are known not to respond.</param>
    public static async Task<LogRanges> ReadAsync(
        BrokerQueries queries, IEnumerable<MetadataResponse.Topic> topics, IReadOnlyCollection<BrokerId> skipped,
        CancellationToken cancellation)
    {
        var existing = topics.Where(topic => topic is { Name: not null, Partitions.Length: > 0 }).ToDictionary(topic => topic.Name!);
        var parts = await Task.WhenAll(ByLeader(existing.Values, skipped).Select(led => queries.TryAsync(led.Key, async token =>
        {
            var starts = await ListAsync(queries, led, OffsetQueries.Earliest, token);
            var ends = await ListAsync(queries, led, OffsetQueries.Latest, token);
            return ends.Where(end => starts.ContainsKey(end.Key))
                .ToDictionary(end => end.Key, end => new LogRange(starts[end.Key].Offset.Value, end.Value.Offset.Value));
        }, cancellation)));
        return new(existing, parts.SelectMany(part => part ?? []).ToDictionary());
    }

    /// <summary>Reads the newest timestamp of each partition that has records, in milliseconds since 1970.</summary>
    public async Task<Dictionary<TopicPartition, long>> NewestTimestampsAsync(
        BrokerQueries queries, IReadOnlyCollection<BrokerId> skipped, CancellationToken cancellation)
    {
        var parts = await Task.WhenAll(ByLeader(Topics.Values, skipped).Select(led =>
            queries.TryAsync(led.Key, token => ListAsync(queries, led, ListOffsetsRequest.MaxTimestamp, token), cancellation)));
        return parts.SelectMany(part => part ?? []).Where(each => each.Value.Timestamp >= 0)
            .ToDictionary(each => each.Key, each => each.Value.Timestamp);
    }

    private static IEnumerable<IGrouping<BrokerId, TopicPartition>> ByLeader(
        IEnumerable<MetadataResponse.Topic> topics, IReadOnlyCollection<BrokerId> skipped) =>
        from topic in topics
        from partition in topic.Partitions
        where !partition.LeaderId.IsNone && !skipped.Contains(partition.LeaderId)
        group new TopicPartition(topic.Name!, partition.Index) by partition.LeaderId;

    private static async Task<Dictionary<TopicPartition, ListOffsetsResponse.Partition>> ListAsync(
        BrokerQueries queries, IGrouping<BrokerId, TopicPartition> led, long timestamp, CancellationToken cancellation)
    {
        var wanted = led.Select(partition => KeyValuePair.Create(partition, timestamp));
        var responses = (await OffsetQueries.AtLeaderAsync(queries.Client, led.Key, wanted, cancellation)).ToList();
        foreach (var (partition, failed) in responses.Where(each => each.Answer.ErrorCode != ErrorCode.None).Take(1))
            queries.Warn($"broker {led.Key} returned {ErrorTexts.NameOf(failed.ErrorCode)} for {partition}");
        return responses.Where(each => each.Answer is { ErrorCode: ErrorCode.None, Offset.IsNone: false }).ToDictionary();
    }
}
