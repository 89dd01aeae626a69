using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>Checks that the transaction indexes have each aborted transaction whose records a walk has passed. Without its entry,
/// read_committed consumers would get those records. An entry that begins too early would hide committed ones.</summary>
internal sealed class TransactionIndexCheck
{
    /// <summary>For each producer, the first offset with records of its open transaction.</summary>
    private readonly Dictionary<long, Offset> _open = [];

    /// <summary>For each producer, the offset of its last marker.</summary>
    private readonly Dictionary<long, Offset> _ended = [];

    /// <summary>The highest last stable offset of the entries so far, and the base offset of the segment that has it.</summary>
    private (Offset Offset, Offset Segment) _stable;

    /// <summary>The base offset of the segment whose index is wrong, after <see cref="Matches"/> has returned false.</summary>
    public Offset WrongSegment { get; private set; }

    /// <summary>Reads all entries of a segment's index. <see cref="Matches"/> reads only those of transactions that still have records,
    /// but consumers and compaction read the others too.</summary>
    public static bool IsReadable(LogSegment segment)
    {
        try
        {
            foreach (var entry in segment.Aborted?.Entries() ?? []) _ = entry;
            return true;
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
        {
            return false;
        }
    }

    /// <summary>Forgets the transactions, because the walk may skip their markers.</summary>
    public void Reset()
    {
        _open.Clear();
        _ended.Clear();
        _stable = default;
    }

    /// <summary>Returns whether a transaction that began before the offset has not ended yet.</summary>
    public bool IsOpenBefore(Offset offset) => _open.Values.Any(first => first < offset);

    /// <returns>False if the walk's current batch is an abort marker whose entry is wrong, or would not be found.</returns>
    public bool Matches(SegmentWalk walk, Offset committed)
    {
        var batch = walk.Batches.Header;
        // Corrupt bytes, and the empty batch that replaces them, may have been a marker.
        if (walk.Batches.SkippedBytes > 0 || batch is { RecordCount: 0, HasProducerId: false }) _open.Clear();
        if (!batch.Attributes.IsTransactional) return true;
        if (!batch.Attributes.IsControl)
        {
            if (batch.RecordCount > 0) _open.TryAdd(batch.ProducerId, batch.BaseOffset);
            return true;
        }
        var previous = _ended.GetValueOrDefault(batch.ProducerId, Offset.None);
        _ended[batch.ProducerId] = batch.LastOffset;
        // An entry is added after its marker was written, but before the marker is committed.
        if (!_open.Remove(batch.ProducerId, out var first) || batch.NextOffset > committed) return true;
        if (ControlRecord.Of(walk.Batches.Bytes) is not { Type: ControlRecordType.Abort }) return true;
        // A search for aborted transactions ends at an entry that says that all earlier transactions had ended.
        var isHidden = _stable.Offset > first;
        WrongSegment = isHidden ? _stable.Segment : walk.Segment.BaseOffset;
        if (isHidden || walk.Segment.Aborted is not { } index) return false;
        try
        {
            var at = index.FirstFrom(batch.LastOffset);
            if (at == index.Count || !Describes(index[at], batch, previous, first)) return false;
            if (index[at].LastStableOffset > _stable.Offset) _stable = (index[at].LastStableOffset, walk.Segment.BaseOffset);
            return true;
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
        {
            return false;
        }
    }

    private static bool Describes(in AbortedTransaction entry, in RecordBatchHeader marker, Offset previousMarker, Offset first) =>
        entry.ProducerId == marker.ProducerId && entry.LastOffset == marker.LastOffset
        && entry.FirstOffset > previousMarker && entry.FirstOffset <= first && entry.LastStableOffset <= marker.NextOffset;
}
