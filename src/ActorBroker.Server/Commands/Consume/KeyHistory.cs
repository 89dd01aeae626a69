using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Reads the stored records of <c>consume --key</c> by the key index, so that the command fetches only the records that arrive
/// later. It asks each partition, because a producer may have chosen any partition.</summary>
/// <param name="starts">The first offset of each partition. This type advances them past the records that it has returned.</param>
internal sealed class KeyHistory(KafkaClient client, ConsumeRequest request, Dictionary<TopicPartition, Offset> starts)
{
    /// <summary>A group's offsets must follow what its consumer has fetched, so a command with a group fetches everything.</summary>
    private readonly Queue<TopicPartition> _unread = new(starts.Keys.Where(partition =>
        request is { Key: not null, Options.GroupId: null }
        && (!starts[partition].IsNone || request.Options.OffsetReset == OffsetReset.Earliest)));

    /// <returns>The next records, or null after the last partition. A partition without an index gives an empty list.</returns>
    public async Task<List<ConsumedRecord>?> NextAsync(CancellationToken cancellation)
    {
        if (!_unread.TryPeek(out var partition)) return null;
        var read = new ReadKeyRequest(partition.Topic, partition.Partition, request.Key!)
        {
            FromOffset = Offset.Max(starts[partition], Offset.Zero),
            IsolationLevel = request.Options.IsolationLevel,
        };
        var response = await KeyReads.TryReadAsync(client, read, cancellation);
        if (response is null || response.NextOffset >= response.EndOffset) _unread.Dequeue();
        if (response is null) return [];
        starts[partition] = Offset.Max(read.FromOffset, response.NextOffset);
        return KeyReads.Copy(read, response);
    }
}
