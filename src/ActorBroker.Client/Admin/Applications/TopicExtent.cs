using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Admin.Applications;

/// <summary>The identity of a topic, and the offsets that its partitions hold.</summary>
/// <param name="Id">Changes when the topic is re-created, but not when it is mirrored to another cluster.</param>
/// <param name="Starts">The log start offset of each partition.</param>
/// <param name="Ends">The high watermark of each partition.</param>
internal sealed record TopicExtent(string Id, long[] Starts, long[] Ends)
{
    public bool IsUnused => Array.TrueForAll(Ends, end => end == 0);

    /// <returns>The extent, or null if the topic does not exist.</returns>
    public static async Task<TopicExtent?> ReadAsync(KafkaClient client, string name, CancellationToken cancellation)
    {
        var metadata = await new TopicAdmin(client).ListAsync([name], cancellation).ConfigureAwait(false);
        if (metadata.Topic(name) is null or { ErrorCode: ErrorCode.UnknownTopicOrPartition }) return null;
        var topic = metadata.RequireTopic(name);
        var partitions = Enumerable.Range(0, topic.Partitions.Length).Select(index => new TopicPartition(name, index)).ToArray();
        var starts = await ListAsync(OffsetQueries.Earliest).ConfigureAwait(false);
        var ends = await ListAsync(OffsetQueries.Latest).ConfigureAwait(false);
        return new(topic.FirstId().ToString(), starts, ends);

        async Task<long[]> ListAsync(long timestamp)
        {
            var wanted = partitions.ToDictionary(partition => partition, _ => timestamp);
            var offsets = await OffsetQueries.ListAsync(client, wanted, cancellation).ConfigureAwait(false);
            return Array.ConvertAll(partitions, partition => offsets[partition].Value);
        }
    }
}
