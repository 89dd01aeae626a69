using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>Verifies batches before they are served. The broker sends file ranges without reading them, so it checks only the bytes that
/// may have changed since it wrote them: those that come from the disk, and those of an earlier process.</summary>
internal static class ReadVerification
{
    /// <summary>Returns whether the range is in the page cache, this process has written or verified it, and its offsets are
    /// plausible.</summary>
    public static bool IsTrusted(this LogRange range) => range.IsEmpty
        || (!range.HasDoubtfulOffsets && range.Segment!.IsTrusted(range.Position, range.Position + range.LengthBytes) && range.IsInMemory);

    /// <summary>Verifies the batches from an offset on, which also loads them into the page cache. Corruption is added to the log's
    /// <see cref="LogCorruption"/>, so the next read ends before it.</summary>
    /// <param name="bytes">At least this many bytes are verified, unless the segment ends before.</param>
    /// <exception cref="WouldWaitException"><see cref="DiskWaits"/> are refused.</exception>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static void Verify(this PartitionLog log, Offset from, long bytes)
    {
        DiskWaits.ThrowIfRefused();
        using var walk = new SegmentWalk(log, from, bytes);
        var start = walk.Batches.EndPosition;
        long? end = null;
        while ((end is null || walk.Batches.EndPosition < end) && walk.MoveNext())
            if (walk.Batches.NextOffset > from)
                end ??= walk.Batches.Position + bytes;
        if (walk.IsCurrent) walk.Segment.Trust(start, walk.Batches.EndPosition);
    }
}
