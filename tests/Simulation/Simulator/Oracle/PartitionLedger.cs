using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Which committed records a broker may remove on its own.</summary>
internal enum Cleanup
{
    Nothing,

    /// <summary>Tombstones, markers, aborted records, and records that have a successor with the same key.</summary>
    Compaction,

    /// <summary>Any record, because that depends on the topic's consumers. Their workload checks it.</summary>
    Anything,
}

/// <summary>Every batch that any broker has written to one partition, and which of them form its committed log.</summary>
/// <param name="deletedBefore">Returns the offset below which a client has asked to delete the records.</param>
internal sealed class PartitionLedger(TopicPartition partition, Func<Offset> deletedBefore)
{
    private readonly List<WrittenBatch> _all = [];
    private readonly Dictionary<Offset, List<WrittenBatch>> _byOffset = [];

    /// <summary>In the order of their offsets.</summary>
    private readonly List<WrittenBatch> _committed = [];

    /// <summary>The batches that are not in <see cref="_committed"/>.</summary>
    private readonly List<WrittenBatch> _others = [];

    /// <summary>The committed batches of transactions that have no marker.</summary>
    private readonly List<WrittenBatch> _undecided = [];

    private readonly Dictionary<string, WrittenBatch.Record> _latestOfKey = [];

    /// <summary>A record stays here if its successor is revoked, because compaction may have removed it by then.</summary>
    private readonly HashSet<WrittenBatch.Record> _superseded = [];

    /// <summary>The commit markers that were given up, and that a replica has written again.</summary>
    private readonly HashSet<WrittenBatch> _rewritten = [];

    private long _writes;

    public TopicPartition Partition => partition;

    public Cleanup Cleanup { get; set; }

    public IReadOnlyList<WrittenBatch> All => _all;

    public IReadOnlyList<WrittenBatch> Committed => _committed;

    /// <summary>The offset after the last committed batch.</summary>
    public Offset End => _committed is [.., var last] ? last.Header.NextOffset : Offset.Zero;

    /// <summary>The epoch of the last leader that lacked committed batches, or none. Earlier leaders commit nothing any more.</summary>
    public Epoch RewoundIn { get; private set; } = Epoch.None;

    /// <summary>The highest epoch in which a broker has led the partition.</summary>
    public Epoch LedIn { get; set; } = Epoch.None;

    /// <summary>The leader epoch in which the controller last reported a loss, or none.</summary>
    public Epoch LossReportedIn { get; set; } = Epoch.None;

    /// <summary>True once a batch has been revoked or given up. Clients can then see the consequences.</summary>
    public bool HasLost { get; private set; }

    /// <summary>True if the lost batches include a marker, whose transaction then has no certain outcome.</summary>
    public bool HasLostMarker { get; private set; }

    /// <summary>True if committed batches have vanished, and no broker could know it.</summary>
    public bool HasUnknowableLoss { get; set; }

    public bool HasOpenTransactions => _undecided.Count > 0;

    /// <summary>True if a segment was damaged while its broker ran. Such a broker need not verify payloads in its page cache.</summary>
    public bool HasDamagedCache { get; set; }

    /// <summary>The brokers whose files of this partition, or whose data directory, have ever been damaged.</summary>
    public HashSet<BrokerId> Damaged { get; } = [];

    /// <summary>The brokers that have lost their checkpoints, and so may not know of any batch that they have lost.</summary>
    public HashSet<BrokerId> Forgetful { get; } = [];

    /// <summary>Returns the written batch of which these bytes are a copy, or null.</summary>
    public WrittenBatch? Find(RawBatch stored) =>
        At(stored.Header.BaseOffset).OrderBy(batch => batch.State != BatchState.Committed)
            .FirstOrDefault(batch => batch.IsStoredAs(stored, Cleanup))
        ?? LostMarkerFor(stored);

    public IEnumerable<WrittenBatch> At(Offset baseOffset) => _byOffset.GetValueOrDefault(baseOffset) ?? [];

    /// <returns>The batch of which the bytes are a copy, or null if they only fill a gap.</returns>
    public WrittenBatch? Write(BrokerId broker, RawBatch written)
    {
        var batch = Find(written);
        if (batch is null)
        {
            // An empty batch among the committed ones stands for a gap.
            if (written.Header.RecordCount == 0 && written.Header.BaseOffset < End) return null;
            batch = new(written);
            _all.Add(batch);
            _others.Add(batch);
            _byOffset.TryAdd(written.Header.BaseOffset, []);
            _byOffset[written.Header.BaseOffset].Add(batch);
        }
        batch.Writers[broker] = ++_writes;
        batch.Copies.Accidental.Remove(broker);
        return batch;
    }

    /// <summary>Commits the batches that a leader has written below its high watermark.</summary>
    /// <param name="stored">Reads the leader's segments. That is needed only if it has written several batches at one offset.</param>
    public void Commit(BrokerId leader, Epoch epoch, Offset highWatermark, Func<HashSet<WrittenBatch>> stored)
    {
        while (End < highWatermark)
        {
            var candidates = _others.FindAll(
                batch => batch.Header.BaseOffset >= End && batch.Header.NextOffset <= highWatermark && batch.Writers.ContainsKey(leader));
            if (candidates.Count == 0) return;
            var onDisk = candidates.Exists(batch => RivalsOf(batch).Any()) ? stored() : [];
            // Of two batches that share offsets, the log has the one on the disk, or else the one that was written later.
            var next = candidates.Where(batch => RivalsOf(batch).All(rival => RankOf(rival).CompareTo(RankOf(batch)) < 0))
                .MinBy(batch => batch.Header.BaseOffset.Value);
            Commit(next!, epoch); // The batch with the highest rank qualifies.

            (bool, long) RankOf(WrittenBatch batch) => (onDisk.Contains(batch), batch.Writers[leader]);

            IEnumerable<WrittenBatch> RivalsOf(WrittenBatch batch) =>
                candidates.Where(other => other != batch && other.Overlaps(batch.Header.BaseOffset, batch.Header.NextOffset));
        }
    }

    /// <summary>Returns the first offset at which a new leader's log is not the committed one, or <see cref="End"/>.</summary>
    /// <inheritdoc cref="Commit(BrokerId, Epoch, Offset, Func{HashSet{WrittenBatch}})" path="/param"/>
    public Offset AgreedEnd(BrokerId leader, Offset logStart, Offset logEnd, Func<HashSet<WrittenBatch>> stored)
    {
        var end = Offset.Min(End, logEnd);
        var rivals = _others.FindAll(
            batch => batch.Header.BaseOffset < end && batch.Header.RecordCount > 0 && batch.Writers.ContainsKey(leader));
        if (rivals.Count == 0) return end;
        // A leader that has stored a batch of a later epoch has replaced the rivals before it.
        var onDisk = stored();
        var lastShared = _committed.FindLast(onDisk.Contains)?.Header.BaseOffset ?? Offset.None;
        return rivals.Where(batch => onDisk.Contains(batch) || IsCorruptInLog(batch)).Select(batch => batch.Header.BaseOffset)
            .Where(offset => offset > lastShared).Aggregate(end, Offset.Min);

        // A damaged batch keeps its offsets until the broker deletes them or writes over them.
        bool IsCorruptInLog(WrittenBatch rival) => rival.Copies.LostBy.Contains(leader) && !rival.IsGivenUp && !IsDeleted(rival)
            && rival.Header.NextOffset > logStart && !_committed.Exists(other =>
                other.Header.NextOffset > rival.Header.BaseOffset && other.Writers.GetValueOrDefault(leader) > rival.Writers[leader]);
    }

    /// <summary>Revokes the committed batches from an offset on.</summary>
    public void Rewind(Offset end, Epoch epoch)
    {
        var revoked = _committed.FindAll(batch => batch.Header.NextOffset > end);
        _committed.RemoveRange(_committed.Count - revoked.Count, revoked.Count);
        _others.AddRange(revoked);
        foreach (var batch in revoked)
        {
            batch.State = BatchState.Revoked;
            CountAsLost(batch);
        }
        _undecided.Clear();
        _undecided.AddRange(_committed.Where(batch => IsInTransaction(batch) && batch.Marker?.State != BatchState.Committed));
        // Compaction may have removed an aborted transaction, whatever marker it gets now.
        _superseded.UnionWith(
            _undecided.Where(batch => batch.Marker?.Decides == ControlRecordType.Abort).SelectMany(batch => batch.Records));
        foreach (var batch in _undecided) batch.Marker = null;
        foreach (var record in revoked.SelectMany(batch => batch.Records)) _latestOfKey.Remove(record.Key ?? "");
        RewoundIn = epoch;
    }

    /// <summary>Notes the batches that a leader has committed on its own after an unclean election has deposed it. They are lost from the
    /// start.</summary>
    public void CommitRevoked(BrokerId leader, Epoch epoch, Offset highWatermark)
    {
        foreach (var batch in _others.Where(batch => batch is { State: BatchState.Uncommitted, Writers.Count: 1 }
            && batch.Writers.ContainsKey(leader) && batch.Header.LeaderEpoch == epoch && batch.Header.NextOffset <= highWatermark))
        {
            batch.State = BatchState.Revoked;
            batch.CommittedIn = epoch;
            CountAsLost(batch);
        }
    }

    /// <summary>Records that an operator has accepted the loss of unrepairable offsets.</summary>
    public void GiveUp(Offset from, Offset to)
    {
        foreach (var batch in _all.Where(batch => batch.Overlaps(from, to)))
        {
            batch.IsGivenUp = true;
            CountAsLost(batch);
        }
    }

    /// <summary>Returns the records of a batch that no broker may remove.</summary>
    public IEnumerable<WrittenBatch.Record> Needed(WrittenBatch batch)
    {
        if (batch.IsGivenUp || Cleanup == Cleanup.Anything) return [];
        var start = deletedBefore();
        var records = batch.Records.Where(record => record.Offset >= start);
        if (Cleanup == Cleanup.Nothing) return records;
        if (batch.Header.Attributes.IsControl || (IsInTransaction(batch) && !StaysCommitted(batch))) return [];
        return records.Where(record => record.Value is not null && !_superseded.Contains(record));
    }

    /// <summary>Returns the offsets of the committed records in a range that no broker may remove.</summary>
    public IEnumerable<Offset> NeededIn(Offset from, Offset to) =>
        _committed.Where(batch => batch.Overlaps(from, to)).SelectMany(Needed).Select(record => record.Offset)
            .Where(offset => from <= offset && offset < to);

    /// <summary>Returns how a batch's transaction ends, or null if it is open. A marker counts before it is committed, because the
    /// coordinator writes it only after it has stored its decision.</summary>
    public ControlRecordType? OutcomeOf(WrittenBatch batch) => batch.Marker?.Decides ?? _others
        .Where(other => other.Decides is not null && other.Header.ProducerId == batch.Header.ProducerId)
        .Where(marker => marker.Header.BaseOffset > batch.Header.BaseOffset && marker.Header.LeaderEpoch >= batch.Header.LeaderEpoch)
        .MinBy(marker => marker.Header.BaseOffset.Value)?.Decides;

    /// <summary>Returns the first offset of a batch that no client has deleted.</summary>
    public Offset StartOf(WrittenBatch batch) => Offset.Max(batch.Header.BaseOffset, deletedBefore());

    public bool IsDeleted(WrittenBatch batch) => batch.Header.NextOffset <= deletedBefore();

    private static bool IsInTransaction(WrittenBatch batch) => batch.Header.Attributes is { IsTransactional: true, IsControl: false };

    /// <summary>If a commit marker has been given up, and no replica could tell its outcome, the producer's next marker decides.</summary>
    private bool StaysCommitted(WrittenBatch batch) =>
        batch is { IsAbortedInDoubt: false, Marker: { Decides: ControlRecordType.Commit } marker }
        && (!marker.IsGivenUp || _rewritten.Contains(marker) || NextMarker(marker)?.Decides != ControlRecordType.Abort);

    private WrittenBatch? NextMarker(WrittenBatch marker) => _committed.Find(next => next is { Decides: not null, IsGivenUp: false }
        && next.Header.ProducerId == marker.Header.ProducerId && next.Header.BaseOffset > marker.Header.BaseOffset);

    /// <summary>A replica writes a lost commit marker again, and aborts an open transaction whose outcome it can't tell. It does not know
    /// the marker's offset, so it takes one of those that were given up.</summary>
    private WrittenBatch? LostMarkerFor(RawBatch stored)
    {
        var header = stored.Header;
        if (!HasLost || !header.Attributes.IsControl || ControlRecord.Of(stored.Bytes) is not { CoordinatorEpoch: -1 } written) return null;
        var rest = _committed.SkipWhile(batch => batch.Header.NextOffset <= header.BaseOffset).TakeWhile(batch => batch.IsGivenUp);
        if (written.Type == ControlRecordType.Abort) return rest.FirstOrDefault() is { } replaced && AbortInDoubt(header) ? replaced : null;
        var marker = rest.FirstOrDefault(batch => batch.Decides is not null && batch.Header.ProducerId == header.ProducerId);
        if (marker?.Decides != ControlRecordType.Commit) return RepeatsLostCommit(header) ? rest.FirstOrDefault() : null;
        _rewritten.Add(marker);
        return marker;
    }

    /// <summary>A repair of several ranges can write the same marker into each. The later ones end no transaction.</summary>
    private bool RepeatsLostCommit(RecordBatchHeader marker) => _committed.FindLast(batch => batch.Header.ProducerId == marker.ProducerId
        && batch.Header.BaseOffset < marker.BaseOffset && (batch.Decides is not null || !batch.IsGivenUp))
        is { Decides: ControlRecordType.Commit, IsGivenUp: true };

    /// <returns>False if the producer had no open transaction before the offsets that were given up.</returns>
    private bool AbortInDoubt(RecordBatchHeader marker)
    {
        var open = _committed.FindAll(batch => IsInTransaction(batch) && batch.Header.ProducerId == marker.ProducerId
            && batch.Header.BaseOffset < marker.BaseOffset
            && (batch.Marker is not { IsGivenUp: false } end || end.Header.BaseOffset > marker.BaseOffset));
        foreach (var batch in open) batch.IsAbortedInDoubt = true;
        HasLostMarker |= open.Count > 0;
        return open.Count > 0;
    }

    private void CountAsLost(WrittenBatch batch)
    {
        HasLost = true;
        HasLostMarker |= batch.Header.Attributes.IsControl;
    }

    private void Commit(WrittenBatch batch, Epoch epoch)
    {
        _others.Remove(batch);
        _committed.Add(batch);
        batch.State = BatchState.Committed;
        batch.CommittedIn = epoch;
        batch.Marker = null;
        if (IsInTransaction(batch)) _undecided.Add(batch);
        if (batch.Decides is not null)
        {
            foreach (var decided in _undecided.Where(open => open.Header.ProducerId == batch.Header.ProducerId))
            {
                decided.Marker = batch;
                decided.WasAborted |= batch.Decides == ControlRecordType.Abort;
                // If a producer keeps its epoch, no leader can tell after a loss which of its transactions a commit is for.
                if (batch.Decides == ControlRecordType.Abort && decided.Header.LeaderEpoch < LossReportedIn
                    && decided.Header.ProducerEpoch == batch.Header.ProducerEpoch)
                    CountAsLost(batch);
            }
            _undecided.RemoveAll(open => open.Marker is not null);
            return;
        }
        foreach (var record in batch.Records)
        {
            if (_latestOfKey.TryGetValue(record.Key ?? "", out var earlier)) _superseded.Add(earlier);
            _latestOfKey[record.Key ?? ""] = record;
        }
    }
}
