using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>Records of one partition are damaged, on the broker's disk or in transit. The consumer requests them again, and reads the other
/// partitions meanwhile. To skip them, call <c>consumer.Seek(e.Partition, e.NextOffset)</c> and continue to read.</summary>
/// <param name="partition">The partition.</param>
/// <param name="offset">The offset of the first record that can't be read.</param>
/// <param name="nextOffset">The offset after the damaged batch.</param>
/// <param name="problem">A description of the damage.</param>
/// <param name="cause">The exception of the decoder, if any.</param>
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
