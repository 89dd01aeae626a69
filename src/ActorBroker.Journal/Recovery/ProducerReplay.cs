using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Recovery;

/// <summary>Rebuilds the producer states of a log from the newest snapshot and the batches after it.</summary>
/// <remarks>Batches that are missing below the log start are never repaired, and may have had a producer's last sequence or marker. So
/// producers that have no batch after such a hole are forgotten, as on a follower that began to copy at the log start.</remarks>
internal sealed class ProducerReplay(ProducerStates into, Offset from, Offset logStart, Offset? unindexedFrom)
{
    /// <summary>Only the headers of a larger segment are read, because a truncation must not delay a failover by seconds.</summary>
    private const int MaxVerifiedBytes = 16 << 20;

    /// <summary>The batches below this offset are in the states.</summary>
    private Offset _next = from;

    /// <summary>The producers with batches after the last hole below the log start, or null if there is no hole.</summary>
    private HashSet<long>? _sinceHole;

    /// <param name="damage">Receives the corruption that the replay finds. If the replay has to skip any, the states are stale.</param>
    /// <param name="unindexedFrom">The segments from this offset on have lost their index of aborted transactions, which is built
    /// again.</param>
    public static void Run(
        ProducerSnapshots snapshots, SegmentList segments, OffsetRange log, ProducerStates into, LogCorruption damage,
        Offset? unindexedFrom = null)
    {
        var (logStart, logEnd) = log;
        var from = snapshots.LoadNewest(unindexedFrom ?? logEnd, into);
        if (from >= logEnd) return;
        var replay = new ProducerReplay(into, from, logStart, unindexedFrom);
        for (var i = segments.IndexOf(from); i < segments.Count; i++)
            replay.Run(segments.All[i], i + 1 < segments.Count ? segments.All[i + 1].BaseOffset : logEnd, damage);
        replay.SkipTo(logEnd);
        if (replay._sinceHole is { } current) into.KeepOnly(current);
        if (damage.FirstFrom(from) is { } skipped && skipped.From < logEnd) damage.MarkStale(skipped.From);
    }

    private void Run(LogSegment segment, Offset end, LogCorruption damage)
    {
        SkipTo(segment.BaseOffset);
        var file = segment.Acquire();
        try
        {
            var verifies = segment.SizeBytes <= MaxVerifiedBytes || damage.Overlaps(new(_next, end));
            if (verifies || !TryReadHeaders(segment, file, end)) ReadIntact(segment, file, end, damage);
            if (unindexedFrom is not null) segment.Aborted?.File.WriteOut();
        }
        finally
        {
            segment.Release();
        }
    }

    /// <returns>False if the segment is corrupt.</returns>
    private bool TryReadHeaders(LogSegment segment, ILogFile file, Offset end)
    {
        try
        {
            if (!segment.TryFind(file, _next, segment.SizeBytes, out var first)) return _next >= end;
            var batches = new BatchCursor(file, first.Position, segment.SizeBytes, stackalloc byte[BatchCursor.BufferBytes]);
            while (batches.MoveNext() && batches.Header.NextOffset <= end)
                Update(segment, batches.Header, batches.Header.Attributes.IsControl ? ReadMarker(segment, file, batches) : null);
            return _next >= end;
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
        {
            return false;
        }
    }

    private void ReadIntact(LogSegment segment, ILogFile file, Offset end, LogCorruption damage)
    {
        using var batches = new BatchWalk(file, new(segment.BaseOffset, segment.SizeBytes) { EndOffset = end, IsClosed = true });
        while (batches.MoveNext())
        {
            damage.Add(batches.Gap);
            if (batches.SkippedBytes > 0) segment.ResumeAt(batches.Header.BaseOffset, batches.Position);
            if (batches.NextOffset <= _next) continue;
            Update(segment, batches.Header, batches.Header.Attributes.IsControl ? ControlRecord.Of(batches.Bytes) : null);
        }
        damage.Add(batches.Gap);
    }

    private void Update(LogSegment segment, in RecordBatchHeader batch, ControlRecord? marker)
    {
        // A repair replaces deleted batches that were corrupt with an empty batch.
        SkipTo(batch is { RecordCount: 0, HasProducerId: false } ? batch.NextOffset : batch.BaseOffset);
        _sinceHole?.Add(batch.ProducerId);
        // The log does not have the time of each append. The last write is too early only if this broker's clock was behind.
        var aborted = into.Update(batch, Math.Max(segment.LastWriteMs, batch.MaxTimestampMs), marker);
        if (aborted is { } transaction && transaction.LastOffset >= unindexedFrom) segment.AddAborted(transaction);
        _next = batch.NextOffset;
    }

    private void SkipTo(Offset offset)
    {
        if (offset <= _next) return;
        if (_next < logStart) (_sinceHole ??= []).Clear();
        _next = offset;
    }

    private static ControlRecord? ReadMarker(LogSegment segment, ILogFile file, in BatchCursor at)
    {
        var batch = new byte[at.Header.TotalBytes];
        file.ReadBatches(batch, at.Position);
        return RecordBatchHeader.IsWholeBatch(batch)
            ? ControlRecord.Of(batch)
            : throw new LogStorageException(LogStorageFailure.Corrupt, segment.Path, $"The marker at position {at.Position} is corrupt.");
    }
}
