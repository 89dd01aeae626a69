using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Producers;

/// <summary>Rebuilds the producer states of a log from a snapshot and the batches after it.</summary>
/// <remarks>Batches that are missing below the log start are never repaired, and may have had a producer's last sequence or marker. So
/// producers that have no batch after such a hole are forgotten, as on a follower that began to copy at the log start.</remarks>
internal sealed class ProducerReplay(PartitionLog log, ProducerStates into, Offset from)
{
    /// <summary>Only the headers of a larger segment are read, because a truncation must not delay a failover by seconds.</summary>
    private const int MaxVerifiedBytes = 16 << 20;

    /// <summary>The batches below this offset are in the states.</summary>
    private Offset _next = from;

    /// <summary>The producers with batches after the last hole below the log start, or null if there is no hole.</summary>
    private HashSet<long>? _sinceHole;

    /// <summary>The end of the last offsets without records, which may have had a marker.</summary>
    private Offset _gapEnd;

    /// <summary>Replays up to the log's end. If it has to skip corrupt batches, it marks the states as stale.</summary>
    /// <param name="atOrBelow">The replay starts with the newest snapshot up to this offset.</param>
    /// <param name="replayed">Receives each segment that was replayed without a gap before its end, and its abort markers.</param>
    /// <returns>False if it has skipped corrupt batches.</returns>
    public static bool Run(
        PartitionLog log, ProducerSnapshots snapshots, Offset atOrBelow, ProducerStates into,
        Action<LogSegment, List<ReplayedAbort>>? replayed = null)
    {
        var from = snapshots.LoadNewest(atOrBelow, into);
        // Compaction may have removed the marker of a transaction that is open in an old snapshot.
        if (from < log.Compaction.RemovedBelow && from < log.LogEndOffset && !into.FirstOpenTransaction.IsNone)
        {
            into.Clear();
            from = Offset.Zero;
        }
        if (from >= log.LogEndOffset) return true;
        var replay = new ProducerReplay(log, into, from);
        foreach (var segment in log.Segments.All[log.Segments.IndexOf(from)..])
        {
            var aborts = replay.Run(segment);
            if (!log.Damage.Overlaps(new(from, segment.EndOffset))) replayed?.Invoke(segment, aborts);
        }
        replay.SkipTo(log.LogEndOffset);
        if (replay._sinceHole is { } current) into.KeepOnly(current);
        if (log.Damage.FirstFrom(from) is not { } skipped || skipped.From >= log.LogEndOffset) return true;
        log.Damage.MarkStale(skipped.From);
        return false;
    }

    private List<ReplayedAbort> Run(LogSegment segment)
    {
        SkipTo(segment.BaseOffset);
        List<ReplayedAbort> aborts = [];
        using var walk = new SegmentWalk(log, segment, FrameKey.Of(_next));
        walk.Batches.SkipsPayloads = segment.SizeBytes > MaxVerifiedBytes;
        while (walk.MoveNext())
        {
            var batch = walk.Batches.Header;
            if (batch.NextOffset <= _next) continue;
            // A repair replaces deleted batches that were corrupt with an empty batch.
            SkipTo(batch is { RecordCount: 0, HasProducerId: false } ? batch.NextOffset : batch.BaseOffset);
            _sinceHole?.Add(batch.ProducerId);
            var marker = batch.Attributes.IsControl ? ControlRecord.Of(walk.Batches.Bytes) : null;
            var aborted = into.Update(batch, Math.Max(walk.Batches.Frame.WrittenMs, batch.MaxTimestampMs), marker);
            if (marker is { Type: ControlRecordType.Abort } && batch.HasProducerId) aborts.Add(new(Abort.Of(batch, aborted), _gapEnd));
            _next = batch.NextOffset;
        }
        return aborts;
    }

    private void SkipTo(Offset offset)
    {
        if (offset <= _next) return;
        if (_next < log.LogStartOffset) (_sinceHole ??= []).Clear();
        _next = _gapEnd = offset;
    }
}

/// <param name="GapEnd">The end of the last offsets without records before the marker.</param>
internal readonly record struct ReplayedAbort(Abort Abort, Offset GapEnd);
