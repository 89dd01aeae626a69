using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Mirroring;

/// <summary>Notices when the copy of a compacted log may have missed tombstones or markers. A source keeps those for
/// <c>delete.retention.ms</c>, and doesn't tell a consumer that it has removed any. Not thread-safe.</summary>
/// <param name="currentAtMs">The recorded <see cref="Metadata.MirroredPartition.CurrentAtMs"/>.</param>
internal sealed class TombstoneWatch(long currentAtMs)
{
    /// <summary>Limits the reports to the controller.</summary>
    private const long MinReportIntervalMs = 60_000;

    /// <summary>When the copy was last empty or complete, in milliseconds since 1970.</summary>
    public long CurrentAtMs { get; private set; } = currentAtMs;

    /// <summary>Notes that the copy is empty or complete, or that its risk has been reported.</summary>
    public void IsCurrent(long nowMs) => CurrentAtMs = Math.Max(CurrentAtMs, nowMs);

    /// <summary>Returns whether the recorded time is so old that the next leader might raise a false alarm.</summary>
    public bool MustReport(long recordedMs, long deleteRetentionMs) =>
        CurrentAtMs - recordedMs > Math.Max(deleteRetentionMs / 4, MinReportIntervalMs);

    /// <summary>Returns whether the source's next batches lack records, and those may have been needed by the copy.</summary>
    /// <param name="end">The end of the copy.</param>
    public bool MayHaveMissed(Offset end, ReadOnlySpan<byte> batches, long nowMs, long deleteRetentionMs)
    {
        if (nowMs - CurrentAtMs <= deleteRetentionMs) return false;
        foreach (var batch in new RecordBatches(batches))
        {
            var header = batch.Header;
            if (header.BaseOffset > end || (header.RecordCount <= header.LastOffsetDelta && !header.ResetsProducers)) return true;
            end = header.NextOffset;
        }
        return false;
    }
}
