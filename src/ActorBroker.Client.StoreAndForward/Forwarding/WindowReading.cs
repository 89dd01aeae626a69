using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Client.Forwarding;

/// <summary>Reads the windows of a local log. The forwarded offsets are deleted, and a batch's CRC does not cover its offset, so only
/// batches that a <see cref="SegmentWalk"/> has verified count.</summary>
internal static class WindowReading
{
    /// <summary>Returns the end of the window that starts at an offset. A window lies within one segment, and has as many batches as fit
    /// into <see cref="LocalQueue.WindowBytes"/>, but at least one.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static Offset EndOfWindow(this PartitionLog log, Offset from, Offset upTo)
    {
        using var walk = new SegmentWalk(log, from, LocalQueue.WindowBytes);
        var bytes = 0L;
        while (walk.MoveNext() && walk.Batches.Header is var batch && batch.BaseOffset < upTo)
        {
            if (batch.BaseOffset < from) continue;
            if (bytes > 0 && bytes + batch.TotalBytes > LocalQueue.WindowBytes) return batch.BaseOffset;
            bytes += batch.TotalBytes;
        }
        var end = Offset.Min(upTo, walk.Offsets.To);
        return end > from ? end : throw new IOException($"{log} ends before offset {from}.");
    }

    /// <summary>Copies the intact batches of a window.</summary>
    /// <returns>The offsets of the window that are corrupt or missing.</returns>
    /// <exception cref="IOException">The disk can't read the window, or the log was closed. The next read may succeed.</exception>
    public static List<OffsetRange> ReadWindow(this PartitionLog log, ForwardedWindow window, PooledBuffer output)
    {
        using var walk = new SegmentWalk(log, window.From, LocalQueue.WindowBytes);
        List<OffsetRange> lost = [];
        var next = window.From;
        while (next < window.To && walk.MoveNext() && walk.Batches.Header is var batch && batch.BaseOffset < window.To)
        {
            if (batch.BaseOffset < next) continue;
            var bytes = walk.Batches.Bytes; // This may read the batch again, which can fail too.
            if (walk.Batches.HasUnreadableBlocks && !RecordBatchHeader.IsWholeBatch(bytes)) continue;
            if (batch.BaseOffset > next) lost.Add(new(next, batch.BaseOffset));
            output.Write(bytes);
            next = batch.NextOffset;
        }
        if (next < window.To) lost.Add(new(next, window.To));
        if (lost.Count == 0) return lost;
        if (walk.Batches.HasUnreadableBlocks) throw new IOException($"Failed to read '{walk.Segment.Path}' after offset {window.From}.");
        if (!walk.IsCurrent) throw new IOException($"{log} changed while it was being read.");
        return lost;
    }
}
