using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>A record of a topic: to send, or received.</summary>
/// <param name="Topic">Its name.</param>
/// <param name="Key">Records with the same key go to the same partition, in order. A string converts to a key; null is no key.</param>
/// <param name="Value">What the serializer writes and reads. Null: a tombstone, by which compaction removes the key.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record Record<T>(string Topic, RecordKey? Key, T? Value)
{
    /// <summary>Null in a record to send: the partitioner chooses.</summary>
    public int? Partition { get; init; }

    /// <summary>The position in the partition; -1 in a record to send.</summary>
    public long Offset { get; init; } = -1;

    /// <summary>Null in a record to send: the producer's clock.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>Named values beside the record's own (KIP-82).</summary>
    public IReadOnlyList<RecordHeader> Headers { get; init; } = [];

    /// <summary>The next record of a flow: another topic, key and value, the same headers.</summary>
    public Record<TOut> To<TOut>(string topic, RecordKey? key, TOut? value) => new(topic, key, value) { Headers = Headers };
}

/// <summary>The broker has a record, as <c>acks</c> demands.</summary>
/// <param name="Offset">The record's position in its partition; -1 with <c>acks=0</c>, because the broker does not answer.</param>
public sealed record Stored(string Topic, int Partition, long Offset);
