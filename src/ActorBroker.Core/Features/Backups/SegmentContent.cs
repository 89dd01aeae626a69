using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Backups;

/// <summary>The batches for the next segment of a chain.</summary>
/// <param name="To">The exclusive end of the segment. Compaction may have removed the batches just before it.</param>
/// <param name="LastBatch">None if there are no batches.</param>
/// <param name="HasHoles">True if some of the segment's offsets no longer have a record.</param>
internal sealed record SegmentContent(ReadOnlyMemory<byte> Batches, Offset To, BatchIdentity LastBatch, bool HasHoles)
{
    /// <summary>Takes the batches of a read that end at or before a limit.</summary>
    /// <param name="from">The offset of the read.</param>
    /// <param name="next">The offset after the read.</param>
    public static SegmentContent Of(ReadOnlyMemory<byte> read, Offset from, Offset next, Offset limit)
    {
        var length = 0;
        var last = BatchIdentity.None;
        var hasHoles = false;
        foreach (var batch in new RecordBatches(read.Span))
        {
            var header = batch.Header;
            if (header.NextOffset > limit) break;
            hasHoles |= header.BaseOffset > from || (header.RecordCount <= header.LastOffsetDelta && !header.ResetsProducers);
            from = header.NextOffset;
            length += batch.Bytes.Length;
            last = BatchIdentity.Of(header);
        }
        var to = Offset.Min(next, limit);
        return new(read[..length], to, last, hasHoles || from < to);
    }
}
