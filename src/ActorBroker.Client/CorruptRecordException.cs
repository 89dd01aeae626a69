using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>
/// Records in a partition were corrupted on the broker's disk or in transit. The consumer fetches them again while continuing to read other
/// partitions. To skip them, call <c>consumer.Seek(e.Partition, e.NextOffset)</c> and resume reading.
/// </summary>
/// <param name="partition">The partition.</param>
/// <param name="offset">The offset of the first record that can't be read.</param>
/// <param name="nextOffset">The offset after the corrupt batch.</param>
/// <param name="problem">A description of the corruption.</param>
/// <param name="cause">The exception thrown by the decoder, if any.</param>
public sealed class CorruptRecordException(TopicPartition partition, long offset, long nextOffset, string problem, Exception? cause = null)
    : RecordFormatException(
        ErrorCode.CorruptMessage,
        $"Corrupt records in {partition} starting at offset {offset}: {problem.TrimEnd('.')}. To skip them, seek to offset "
        + $"{nextOffset}", cause)
{
    public TopicPartition Partition { get; } = partition;

    public long Offset { get; } = offset;

    public long NextOffset { get; } = nextOffset;
}
