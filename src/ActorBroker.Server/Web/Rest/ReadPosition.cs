using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Records;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Rest;

/// <summary>The parameter <c>from</c>: where reading starts. <c>earliest</c>, <c>latest</c>, a time as ISO 8601, or offsets by partition
/// such as <c>0:15,1:7</c>.</summary>
internal static class ReadPosition
{
    /// <summary>The first offset for each partition that is read.</summary>
    /// <param name="partition">The partition, or null for all partitions or those that <paramref name="from"/> names.</param>
    /// <exception cref="BadHttpRequestException">The text is none of these, or it has no offset of
    /// <paramref name="partition"/>.</exception>
    /// <exception cref="Client.KafkaException">There is no such topic or partition.</exception>
    public static async Task<Dictionary<TopicPartition, Offset>> FindAsync(
        KafkaClient client, string topic, int? partition, string from, CancellationToken cancellation)
    {
        var bound = ScanBound.Parse("from", from);
        if (bound.Offset is not null) throw new BadHttpRequestException($"from: '{from}' must include a partition, as in 0:{from}");
        var offsets = bound.Offsets?.ToDictionary(each => new TopicPartition(topic, each.Key), each => new Offset(each.Value));
        var metadata = await Retry.RunAsync(client.Options, token => client.RefreshAsync([topic], token), cancellation);
        var all = metadata.RequireTopic(topic).Partitions.Select(p => new TopicPartition(topic, p.Index)).ToList();
        var partitions = partition is { } only ? [new(topic, only)] : offsets?.Keys.ToList() ?? all;
        if (partitions.FindIndex(p => !all.Contains(p)) is >= 0 and var missing)
            throw new Client.KafkaException(ErrorCode.UnknownTopicOrPartition,
                $"Topic '{topic}' has no partition {partitions[missing].Partition}");
        if (offsets is not null)
            return partitions.ToDictionary(p => p, p => offsets.TryGetValue(p, out var offset) ? offset
                : throw new BadHttpRequestException($"from: '{from}' is missing an offset for partition {p.Partition}"));
        var found = await OffsetQueries.ListAsync(
            client, partitions.ToDictionary(p => p, _ => bound.Timestamp!.Value), cancellation, IsolationLevel.ReadCommitted);
        // These partitions have no record that is so new.
        var later = found.Where(f => f.Value.IsNone).ToDictionary(f => f.Key, _ => OffsetQueries.Latest);
        foreach (var (end, offset) in await OffsetQueries.ListAsync(client, later, cancellation, IsolationLevel.ReadCommitted))
            found[end] = offset;
        return found;
    }

    /// <summary>Returns the value of <c>from</c> that continues at these positions.</summary>
    public static string Next(IEnumerable<KeyValuePair<TopicPartition, Offset>> positions) =>
        ScanBound.TextOf(positions.Select(each => (each.Key.Partition, each.Value.Value)));
}
