using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>Finds the transactions whose markers were among lost offsets, apart from those that the list of aborted transactions has.
/// Without a new marker, they would stay open on a replica that copies the log, or share the outcome of the producer's next one.</summary>
internal static class LostMarkers
{
    /// <summary>Returns the markers to write, in order. If the offsets may have had an unknown abort marker, every transaction that was
    /// open before them is aborted, so that no consumer gets an aborted record. Any thread may call it.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static List<(ProducerSnapshotEntry Producer, ControlRecordType Outcome)> In(PartitionLog log, OffsetRange lost)
    {
        if (!MayHideAbort(log, lost)) return Committed(log, lost).ConvertAll(producer => (producer, ControlRecordType.Commit));
        var aborted = log.Segments.All.Where(segment => segment.EndOffset > lost.From).SelectMany(segment => segment.Aborts?.Intact() ?? [])
            .Select(abort => (abort.Transaction.ProducerId, abort.Transaction.FirstOffset)).ToHashSet();
        return OpenAt(log, lost.From).FindAll(producer => !aborted.Contains((producer.ProducerId, producer.OpenTransaction)))
            .ConvertAll(producer => (producer, ControlRecordType.Abort));
    }

    /// <summary>Returns whether the frames of these offsets count more abort markers than are known, or have not counted them.</summary>
    private static bool MayHideAbort(PartitionLog log, OffsetRange lost)
    {
        foreach (var segment in log.Segments.All.Where(segment => lost.Overlaps(new(segment.BaseOffset, segment.EndOffset))))
        {
            var known = segment.Aborts?.Intact() ?? [];
            using var frames = new FrameCursor(segment.Frames, FrameKey.Start);
            for (var before = 0; frames.MoveNext() && frames.Current is var frame && frame.From < lost.To;)
            {
                if (frame.To > lost.From && (frame.Kind is FrameKind.Hole
                    || frame.Aborts - before > known.Count(abort => abort.Marker >= frame.From && abort.Marker < frame.To)))
                    return true;
                if (frame.Kind is not FrameKind.Summary) before = frame.Aborts; // A summary has the count of the frame after it.
            }
        }
        return false;
    }

    /// <summary>Returns the producers whose transactions were open before these offsets, have ended since, were not aborted, and have no
    /// later marker that commits them.</summary>
    private static List<ProducerSnapshotEntry> Committed(PartitionLog log, OffsetRange lost)
    {
        // This is checked first, so that a transaction that is aborted meanwhile has its entry below.
        var mayBeOpen = log.FirstOpenTransaction is { IsNone: false } firstOpen && firstOpen < lost.From;
        var ended = OpenAt(log, lost.From);
        if (ended.Count == 0 || AbortsFrom(log, lost) is not { } aborts) return [];
        ended.RemoveAll(producer => aborts.Exists(abort => abort.ProducerId == producer.ProducerId && abort.FirstOffset < lost.From));
        // The abort of a later transaction shows that the producer's earlier one has ended.
        if (mayBeOpen) ended.RemoveAll(producer => !aborts.Exists(abort => abort.ProducerId == producer.ProducerId));
        var undecided = ended.Select(producer => producer.ProducerId).ToHashSet();
        foreach (var (batch, marker) in Batches(log, new(lost.To, log.LogEndOffset)).TakeWhile(_ => undecided.Count > 0))
            if (marker is { } next && undecided.Remove(batch.ProducerId) && next.Type == ControlRecordType.Commit)
                ended.RemoveAll(producer => producer.ProducerId == batch.ProducerId);
        // A marker must precede those of the producer's later aborts, which keep their offsets.
        return [.. ended.OrderBy(producer => aborts.Where(abort => abort.ProducerId == producer.ProducerId)
            .Select(abort => abort.LastOffset.Value).DefaultIfEmpty(long.MaxValue).Min())];
    }

    private static List<ProducerSnapshotEntry> OpenAt(PartitionLog log, Offset offset)
    {
        var (from, snapshot) = log.Segments.All.Reverse().Where(segment => segment.BaseOffset <= offset)
            .Select(segment => (segment.BaseOffset, Entries: ProducerSnapshot.Read(log.Place, segment.BaseOffset)))
            .FirstOrDefault(each => each.Entries is not null, (log.FirstSegmentOffset, []));
        var states = new ProducerStates();
        states.Load(snapshot ?? []);
        foreach (var (batch, marker) in Batches(log, new(from, offset))) states.Update(batch, seenMs: 0, marker);
        return [.. states.ToSnapshot().Where(entry => !entry.OpenTransaction.IsNone).DistinctBy(entry => entry.ProducerId)];
    }

    /// <returns>Null if an entry is corrupt, or if corrupt bytes may hide a marker that no frame has counted.</returns>
    private static List<AbortedTransaction>? AbortsFrom(PartitionLog log, OffsetRange lost)
    {
        List<AbortedTransaction> found = [];
        foreach (var segment in log.Segments.All.Where(segment => segment.EndOffset > lost.From))
        {
            var intact = segment.Aborts?.Intact() ?? [];
            if (intact.Count < segment.Frames.View.Last.Aborts) return null;
            if (!segment.Frames.CountsAllAborts()) return null;
            found.AddRange(intact.Where(abort => abort.Marker >= lost.From).Select(abort => abort.Transaction));
        }
        return found;
    }

    private static IEnumerable<(RecordBatchHeader Batch, ControlRecord? Marker)> Batches(PartitionLog log, OffsetRange offsets)
    {
        foreach (var segment in log.Segments.All.Where(segment => offsets.Overlaps(new(segment.BaseOffset, segment.EndOffset))))
        {
            using var walk = new SegmentWalk(log, segment, FrameKey.Of(offsets.From));
            walk.Batches.SkipsPayloads = true;
            while (walk.MoveNext() && walk.Batches.Header is var batch && batch.BaseOffset < offsets.To)
                if (batch.BaseOffset >= offsets.From)
                    yield return (batch, batch.Attributes.IsControl ? ControlRecord.Of(walk.Batches.Bytes) : null);
        }
    }
}
