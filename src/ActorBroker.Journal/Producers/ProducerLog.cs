using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Producers;

/// <summary>Keeps a log's producer states, their snapshots and its aborted transactions in step with its batches. Only the log's owner may
/// call the methods.</summary>
internal sealed class ProducerLog(PartitionLog log, ProducerSnapshots snapshots)
{
    private long _firstOpenTransaction = Offset.None.Value;

    /// <summary>The producers at the log's end after the last failed write, or null if the log has changed since. On a full disk each
    /// append fails, and must not read the log again.</summary>
    private IReadOnlyList<ProducerSnapshotEntry>? _atEnd;

    /// <summary>The states include the staged batches.</summary>
    public ProducerStates States { get; } = new();

    public ProducerSnapshots Snapshots => snapshots;

    public bool IsStale => log.Damage.IsStale;

    /// <summary>True if the states have never seen some batches of the log. Batches that became corrupt later don't count.</summary>
    public bool LacksBatches { get; private set; }

    /// <summary>The offset at which the oldest open transaction begins, or none. Any thread may read it.</summary>
    public Offset FirstOpenTransaction => new(Volatile.Read(ref _firstOpenTransaction));

    /// <summary>Call it when the log has all batches that <see cref="States"/> knows. Staged batches must not count: until the abort marker
    /// is written, readers do not find the transaction among the aborted ones.</summary>
    public void Publish() => Volatile.Write(ref _firstOpenTransaction, States.FirstOpenTransaction.Value);

    public void LogChanged() => _atEnd = null;

    /// <summary>Stale states get no snapshot, so that the next recovery reads the same batches again.</summary>
    public void WriteSnapshot(Offset offset, IReadOnlyList<ProducerSnapshotEntry> producers)
    {
        if (!IsStale) snapshots.Write(offset, producers);
    }

    /// <summary>Sets the states to those at the log's end.</summary>
    public void Replay()
    {
        _atEnd = null;
        LacksBatches = !ProducerReplay.Run(log, snapshots, log.LogEndOffset, States);
        Publish();
    }

    /// <summary>Prepares for the return of the records from an offset on. The snapshots may lack their transactions, so only the producers
    /// that ended before them are kept.</summary>
    public void StartEarlier(Offset start)
    {
        LacksBatches = true;
        List<ProducerSnapshotEntry> older =
        [
            .. States.ToSnapshot().GroupBy(entry => entry.ProducerId)
                .Where(batches => batches.All(entry => entry.LastOffset < start && entry.OpenTransaction.IsNone))
                .SelectMany(batches => batches),
        ];
        snapshots.DeleteAbove(Offset.None);
        log.Files.FlushDirectory(log.Directory);
        if (older.Count == 0) return;
        log.UnlessDiskIsFull(() =>
        {
            snapshots.Write(start, older);
            snapshots.Persist(start);
        });
    }

    /// <summary>Removes the staged batches from the states, after a failed write.</summary>
    public void DropStaged()
    {
        if (_atEnd is { } known) States.Load(known);
        else Replay();
        _atEnd ??= States.ToSnapshot();
        Publish();
    }

    /// <summary>Rebuilds the aborted transactions and the states, once no batch is missing any more.</summary>
    /// <returns>False if the replay has found more corruption.</returns>
    public bool TryRebuild()
    {
        var from = log.Segments.Of(log.Damage.StaleFrom).BaseOffset;
        // A replay of compacted segments finds the aborted records, but not the true states: it may lack markers.
        ProducerReplay.Run(log, snapshots, from, new ProducerStates(), (segment, aborts) =>
        {
            if (segment.BaseOffset >= from) Rewrite(segment, aborts);
        });
        Replay();
        return log.Damage.CanReplay;
    }

    /// <summary>An intact entry was written with all markers at hand, so it takes precedence, unless a repair has returned earlier
    /// records of the transaction. In a log without compaction, a gap after those records may instead have had their own marker.</summary>
    private void Rewrite(LogSegment segment, List<ReplayedAbort> replayed)
    {
        if (segment.Aborts is not { } file) return;
        var intact = file.Intact().DistinctBy(abort => abort.Marker).ToDictionary(abort => abort.Marker);
        var count = segment.Frames.View.Last.Aborts;
        Invariant.Holds(replayed.Count <= count);
        file.Entries.Truncate(0);
        // The frames also count the markers that are corrupt and deleted.
        for (var i = replayed.Count; i < count; i++) file.Append(new(new(-1, segment.BaseOffset, segment.BaseOffset, Offset.Zero), -1));
        foreach (var (abort, gapEnd) in replayed)
        {
            var (producer, first, _, stable) = abort.Transaction;
            var isKnown = intact.TryGetValue(abort.Marker, out var entry) && entry.Transaction.ProducerId == producer
                && (entry.Transaction.FirstOffset <= first || (!log.Config.IsCompacted && first < gapEnd));
            // Readers stop at the last stable offset, and the returned records may have begun another transaction.
            var known = entry.Transaction with { LastStableOffset = Offset.Min(entry.Transaction.LastStableOffset, stable) };
            file.Append(isKnown ? entry with { Transaction = known } : abort);
        }
        log.UnlessDiskIsFull(() => file.Entries.WriteOut());
    }
}
