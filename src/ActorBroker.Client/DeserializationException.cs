using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>A record can't be deserialized, and the failure policy neither dead-letters nor skips it. The consumer stays at this
/// record. To skip it, call <c>consumer.Seek(e.Partition, e.Offset + 1)</c> and continue to read.</summary>
/// <param name="partition">The record's partition.</param>
/// <param name="offset">The record's offset.</param>
/// <param name="key">The record's key, or null if it has none.</param>
/// <param name="value">The record's value.</param>
/// <param name="cause">The exception thrown by the deserializer.</param>
public sealed class DeserializationException(TopicPartition partition, long offset, byte[]? key, byte[] value, Exception cause)
    : Exception($"Failed to deserialize the record in {partition} at offset {offset}: {cause.Message.TrimEnd('.')}. To skip it, seek to "
        + $"offset {offset + 1}", cause)
{
    public TopicPartition Partition { get; } = partition;

    public long Offset { get; } = offset;

    /// <summary>The raw key, for example to forward to a dead-letter topic.</summary>
    public byte[]? Key { get; } = key;

    /// <summary>The raw value that could not be deserialized.</summary>
    public byte[] Value { get; } = value;
}
