using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Migration;

/// <summary>Writes the frames and the aborted transactions of an old log's segments, in their order. It only reads their batches.</summary>
/// <remarks>Corrupt bytes become holes, which stay corrupt until they are repaired. Whether to truncate a log is left to its recovery,
/// which knows if there are other replicas.</remarks>
/// <param name="producers">Their state at the start of the first segment.</param>
/// <param name="knownEnd">An offset at which a batch is known to end.</param>
internal sealed class SegmentUpgrade(LogPlace place, LeaderEpochs epochs, ProducerStates producers, Offset knownEnd, ILogger logger)
{
    /// <summary>The epoch of each transactional producer's last batch, for a marker that is corrupt.</summary>
    private readonly Dictionary<long, short> _producerEpochs = [];

    /// <summary>The epochs of the old file, and the later ones that the batches have.</summary>
    public LeaderEpochs Epochs { get; private set; } = epochs;

    /// <inheritdoc cref="BatchWalk.UnverifiedEpochs"/>
    public required LeaderEpochs UnverifiedEpochs { get; init; }

    /// <summary>The offsets in the names of the folder's files. They also show where a missing segment began.</summary>
    public required IReadOnlyList<Offset> Bases { get; init; }

    /// <summary>An offset in the first segment whose transaction index is known to be wrong, or null.</summary>
    public required Offset? UnindexedFrom { get; init; }

    /// <summary>True after a clean stop. The log then ends at its known end, and no write was torn.</summary>
    public required bool IsClean { get; init; }

    /// <summary>The offset after the last frame.</summary>
    public Offset End { get; private set; } = Offset.None;

    /// <summary>The base offset of the first segment with corrupt or missing batches, or none.</summary>
    public Offset StaleFrom { get; private set; } = Offset.None;

    /// <param name="nextBase">Null for the active segment.</param>
    /// <param name="writtenMs">The time of the file, from which retention has counted so far.</param>
    public void Run(Offset baseOffset, Offset? nextBase, long writtenMs)
    {
        using var segment = LogSegment.Empty(place, new(baseOffset), writtenMs);
        var file = segment.Acquire();
        try
        {
            Frame(segment, file, nextBase, writtenMs);
        }
        finally
        {
            segment.Release();
        }
        End = segment.EndOffset;
        if (End < nextBase) MarkStale(baseOffset);
        segment.WriteOut();
        if (segment.SizeBytes > 0) SmallFiles.Flush(place.Files, segment.Frames.Shared.Path);
        if (segment.Aborts is { } aborts) SmallFiles.Flush(place.Files, aborts.Entries.Shared.Path);
    }

    /// <summary>Notes that batches are corrupt or missing, in the segment with this base offset or just before it.</summary>
    public void MarkStale(Offset baseOffset)
    {
        if (StaleFrom.IsNone) StaleFrom = baseOffset;
    }

    private void Frame(LogSegment segment, ILogFile file, Offset? nextBase, long writtenMs)
    {
        var indexes = new OldIndexes(place.Files, place.Directory, segment.BaseOffset);
        var indexed = indexes.ReadOffsets();
        var isIndexed = UnindexedFrom is null || nextBase <= UnindexedFrom;
        var recorded = new Lazy<ILookup<Offset, AbortedTransaction>>(
            () => (isIndexed ? indexes.ReadAborts() : []).ToLookup(abort => abort.LastOffset));
        Offset[] knownEnds = [knownEnd, indexes.ReadNewestEnd(), .. Bases];
        using var walk = BatchWalk.Unframed(file, segment.Frames.View.Last, nextBase, Epochs, knownEnds, UnverifiedEpochs);
        var framed = (Position: 0L, Offset: segment.BaseOffset);
        var isContradicted = false;
        // A bad sector may be readable next time, so recovery gets the rest of the segment.
        while (walk.MoveNext() && !walk.HasUnreadableBlocks)
        {
            var batch = walk.Header;
            // Between two gaps of a compacted log, only the index can show that an offset is wrong. An entry that doesn't fit
            // between the neighboring batches is itself corrupt.
            isContradicted = batch.BaseOffset != framed.Offset && indexed.TryGetValue(walk.Position, out var last)
                && last != batch.LastOffset && last + -batch.LastOffsetDelta >= framed.Offset && !(last >= BaseOffsetAt(walk.EndPosition));
            if (isContradicted) continue;
            if (walk.Position > framed.Position) AddHole(walk.Position, batch.BaseOffset);
            Add(segment, walk, recorded, writtenMs);
            framed = (walk.EndPosition, batch.NextOffset);
        }
        if (walk.HasUnreadableBlocks) MarkStale(segment.BaseOffset);
        else if (walk.Position > framed.Position && ((nextBase ?? (IsClean ? knownEnd : null)) > framed.Offset || isContradicted))
            AddHole(walk.Position, nextBase ?? Offset.Max(knownEnd, framed.Offset + 1));
        segment.Frames.Publish();

        Offset? BaseOffsetAt(long position)
        {
            using var chunk = new ChunkReader(file, position + RecordBatchHeader.SizeBytes);
            return RecordBatchHeader.TryRead(chunk.At(position, RecordBatchHeader.SizeBytes), out var next) ? next.BaseOffset : nextBase;
        }

        void AddHole(long end, Offset to)
        {
            var hole = new OffsetRange(framed.Offset, to);
            var aborts = indexes.ReadAborts()
                .Where(abort => abort.HasRecords && hole.Contains(abort.LastOffset) && (isIndexed || IsOpen(abort)))
                .OrderBy(abort => abort.LastOffset.Value)
                .Select(abort => new Abort(abort, _producerEpochs.GetValueOrDefault(abort.ProducerId)));
            segment.AddHole(end - framed.Position, to, [.. aborts], hasAllAborts: isIndexed && !indexes.HasBrokenAborts());
            MarkStale(segment.BaseOffset);
            if (!hole.IsEmpty) Log.Corrupt(logger, segment.Path, hole);
        }
    }

    /// <summary>Returns whether the batches so far confirm where a transaction began.</summary>
    private bool IsOpen(AbortedTransaction abort) => StaleFrom.IsNone
        && producers.ToSnapshot().Any(entry => entry.ProducerId == abort.ProducerId && entry.OpenTransaction == abort.FirstOffset);

    /// <param name="recorded">The old index by its markers. After a hole, only it knows where an aborted transaction began.</param>
    private void Add(LogSegment segment, BatchWalk walk, Lazy<ILookup<Offset, AbortedTransaction>> recorded, long writtenMs)
    {
        var header = walk.Header;
        var batch = StagedBatch.Of(header, walk.Bytes);
        var aborted = producers.Update(header, writtenMs, header.Attributes.IsControl ? ControlRecord.Of(walk.Bytes) : null);
        var abort = !batch.IsAbort ? null
            : StaleFrom.IsNone ? Abort.Of(header, aborted)
            : recorded.Value[header.LastOffset].Where(entry => entry.ProducerId == header.ProducerId)
                .Select(entry => (Abort?)new Abort(entry, header.ProducerEpoch)).FirstOrDefault();
        segment.Add(batch, abort, writtenMs);
        if (header.Attributes.IsTransactional) _producerEpochs[header.ProducerId] = header.ProducerEpoch;
        if (header.LeaderEpoch > Epochs.Latest) Epochs = Epochs.Assign(header.LeaderEpoch, header.BaseOffset);
    }
}
