using ActorBroker.Journal.Frames;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Segments;

/// <summary>Has the size and the age of the active segment, and decides whether the next batch must start a new segment.</summary>
/// <param name="FirstTimestampMs">The first batch's highest timestamp, from which the segment's age is counted. It is -1 if the batch has
/// no timestamps.</param>
/// <param name="CreatedMs">The age is counted from this time if the records have no timestamps.</param>
internal readonly record struct SegmentFill(Offset BaseOffset, long SizeBytes, long FirstTimestampMs, long CreatedMs)
{
    public bool IsEmpty => SizeBytes == 0;

    public bool MustRollBefore(in StagedBatch batch, LogConfig config, long nowMs) =>
        batch.LastOffset - BaseOffset > int.MaxValue
        || (!IsEmpty
            && (SizeBytes + batch.SizeBytes > config.SegmentBytes
                || AgeMs(batch, nowMs) > config.SegmentMs - JitterMs(Math.Min(config.SegmentJitterMs, config.SegmentMs))));

    public SegmentFill With(in StagedBatch batch) => this with
    {
        SizeBytes = SizeBytes + batch.SizeBytes,
        FirstTimestampMs = IsEmpty ? batch.MaxTimestampMs : FirstTimestampMs,
    };

    public static SegmentFill StartingAt(Offset baseOffset, long nowMs) => new(baseOffset, 0, -1, nowMs);

    private long AgeMs(in StagedBatch batch, long nowMs) =>
        FirstTimestampMs >= 0 && batch.MaxTimestampMs >= 0 ? batch.MaxTimestampMs - FirstTimestampMs : nowMs - CreatedMs;

    /// <summary>The jitter differs for each segment, and needs no random generator.</summary>
    private long JitterMs(long maxMs) => maxMs <= 0
        ? 0
        : (long)((ulong)(BaseOffset.Value * 31 + CreatedMs) * 0x9E3779B97F4A7C15UL % (ulong)maxMs);
}

/// <summary>What a segment needs to know of a batch that is added.</summary>
/// <param name="SegmentStart">If this offset is set, the log starts a new segment there, with the batch as its first one.</param>
internal readonly record struct StagedBatch(
    Offset BaseOffset, Offset LastOffset, Epoch Epoch, long MaxTimestampMs, int SizeBytes, uint HeaderCrc, bool IsAbort,
    Offset? SegmentStart = null)
{
    public static StagedBatch Of(in RecordBatchHeader header, ReadOnlySpan<byte> batch) => new(
        header.BaseOffset, header.LastOffset, header.LeaderEpoch, header.MaxTimestampMs, (int)header.TotalBytes, Frame.HeaderCrcOf(batch),
        header is { Attributes.IsControl: true, HasProducerId: true } && ControlRecord.Of(batch) is { Type: ControlRecordType.Abort });
}
