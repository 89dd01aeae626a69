using ActorBroker.Core.Shares;
using ActorBroker.Metadata;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records.Compression;
using ActorBroker.Threads;

namespace ActorBroker.Shares;

/// <summary>Acquires the records of the batches that were read for a member.</summary>
internal static class ShareBatches
{
    /// <summary>The member acquires the available records, until it has enough.</summary>
    /// <param name="reader">The reader that has read the log for this member.</param>
    /// <param name="from">The offset at which that read began.</param>
    /// <returns>The batches with these records.</returns>
    public static Acquisition Acquire(
        AcquireRecords acquire, PullLoop reader, Offset from, SharePartition partition, TimeToLive timeToLive, TimeProvider time,
        ClusterClock clock)
    {
        var batches = new PooledBuffer(initialBytes: reader.Answer.Range?.LengthBytes ?? 0);
        List<AcquiredRecords> acquired = [];
        var now = time.MonotonicNow();
        var count = 0L;
        var cursor = from;
        foreach (var batch in reader.Batches)
        {
            var header = batch.Header;
            // A member can't acknowledge what it never receives, so the offsets of an empty batch would stay locked until they time out.
            var hasRecords = !header.Attributes.IsControl && header.RecordCount > 0;
            // Compaction, retention, damage and aborted transactions leave gaps.
            partition.Skip(cursor, hasRecords ? header.BaseOffset : header.NextOffset);
            if (hasRecords)
            {
                timeToLive.Check(batch, cursor, clock.Corrected(time.GetUtcNow()));
                var taken = partition.Acquire(
                    acquire.Member, Offset.Max(header.BaseOffset, cursor), header.NextOffset, now, acquired, acquire.Size,
                    acquire.RangeSize);
                if (taken > 0) batches.Write(batch.Bytes);
                count += taken;
            }
            cursor = header.NextOffset;
            if (count >= acquire.MaxRecords || acquire.Size.IsFull || cursor > partition.End) break; // Too many records may be in flight.
        }
        if (cursor <= partition.End) partition.Skip(cursor, reader.Position);
        if (count > 0) return new(ErrorCode.None, batches, [.. acquired]);
        batches.Dispose();
        return Acquisition.None;
    }
}
