using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Positions;

/// <summary>The positions in one partition of <c>__share_group_state</c>. It decides which records a request needs, and changes only when
/// the log has committed them.</summary>
/// <remarks>The caller decides the next request for a key only after the last one is committed or rejected. Otherwise a delta could reuse
/// a slot although the log has rejected the snapshot that frees it.</remarks>
internal sealed class PositionTable
{
    /// <summary>A queue reads a position with more ranges in pages, because each must fit into one message between brokers.</summary>
    public const int PageRanges = 65_536;

    /// <summary>The estimated memory of a position with the actor that uses it, and of one of its ranges.</summary>
    private const int PositionBytes = 4 << 10, RangeBytes = 96;

    private readonly Dictionary<PositionKey, Position> _positions = [];

    /// <summary>The number of delta slots that each key has used in the log, also before its last snapshot.</summary>
    private readonly Dictionary<PositionKey, int> _usedSlots = [];

    /// <summary>The snapshot in the open transaction of each producer. An exchange's producer writes only one key.</summary>
    private readonly Dictionary<long, (PositionRecord.Snapshot Snapshot, long StoredMs)> _pending = [];

    public IReadOnlyDictionary<PositionKey, Position> Positions => _positions;

    /// <summary>All keys of which the log has live records, including the deltas of an interrupted deletion.</summary>
    public IEnumerable<PositionKey> Keys => _positions.Keys.Union(_usedSlots.Keys);

    /// <summary>The estimated memory of all positions.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Estimates how much memory the new positions of share groups among these records add. The other owners are limited as part
    /// of the metadata, and a position must always be able to store its progress.</summary>
    public long GrowthOf(ReadOnlySpan<PositionRecord> records)
    {
        var bytes = 0L;
        foreach (var record in records)
            if (record is PositionRecord.Snapshot { Key.Kind: OwnerKind.ShareGroup } && !_positions.ContainsKey(record.Key))
                bytes += SizeOf(record.Key, ranges: 0);
        return bytes;
    }

    /// <param name="storedMs">The record's timestamp.</param>
    /// <param name="producerId">The producer whose transaction contains the record, or null outside of a transaction.</param>
    public void Apply(PositionRecord record, long storedMs, long? producerId = null)
    {
        SizeBytes -= SizeOf(record.Key);
        switch (record)
        {
            case PositionRecord.Snapshot snapshot when producerId is { } producer:
                _pending[producer] = (snapshot, storedMs);
                break;
            case PositionRecord.Snapshot snapshot:
                Supersede(record.Key);
                _positions[record.Key] = new(snapshot, storedMs);
                break;
            case PositionRecord.Delta delta:
                _usedSlots[record.Key] = Math.Max(_usedSlots.GetValueOrDefault(record.Key), delta.Slot + 1);
                // Compaction may have removed the snapshot of an old delta. A later snapshot follows then.
                _positions.GetValueOrDefault(record.Key)?.Apply(delta.Update, storedMs);
                break;
            case PositionRecord.Deleted:
                Supersede(record.Key);
                _positions.Remove(record.Key);
                _usedSlots.Remove(record.Key);
                break;
        }
        SizeBytes += SizeOf(record.Key);
    }

    public void EndTransaction(long producerId, bool commits)
    {
        if (_pending.Remove(producerId, out var pending) && commits) Apply(pending.Snapshot, pending.StoredMs);
    }

    /// <summary>A leader loads the position. Its epoch is stored first, so that the next coordinator fences earlier leaders too.</summary>
    /// <param name="start">The start of a position that does not exist yet, or none if it must not be created.</param>
    /// <param name="found">The position before this read, or null if there is none. For a queue, it is the first page.</param>
    public PositionDecision Read(
        PositionKey key, Epoch leaderEpoch, Offset start, long nowMs, out PositionRecord.Snapshot? found)
    {
        found = null;
        var position = _positions.GetValueOrDefault(key);
        if (position?.LeaderEpoch > leaderEpoch) return new(ErrorCode.FencedLeaderEpoch);
        if (PendingOf(key) is not null) return new(ErrorCode.UnstableOffsetCommit);
        if (position is null && start.IsNone) return new(ErrorCode.None);
        var maxRanges = key.Kind is OwnerKind.Queue ? PageRanges : int.MaxValue;
        found = position?.PageAt(key, nowMs, position.Start, maxRanges)
            ?? new(key, new(0, Epoch.None, new(start, [])), new(0, leaderEpoch, ""));
        if (position is null) return new(found with { Stored = found.Stored with { LeaderEpoch = leaderEpoch } });
        var fence = new PositionUpdate(position.Epoch, leaderEpoch, position.Last.Sequence, new(position.Start, []));
        return new(RecordOf(key, position, fence, nowMs, asSnapshot: false));
    }

    /// <summary>True if the partition was added after its share group had begun to read the topic. Without a known number of partitions,
    /// it counts as added, because reading old records is safer than skipping new ones.</summary>
    public bool IsAddedPartition(PositionKey key)
    {
        for (var earlier = 0; earlier < key.Partition; earlier++)
            if (_positions.GetValueOrDefault(key with { Partition = earlier })?.KnownPartitions <= key.Partition) return true;
        return false;
    }

    /// <summary>The leader that has loaded the first page reads a further one.</summary>
    public PositionDecision ReadPage(PositionKey key, Epoch leaderEpoch, Offset from, long nowMs, out PositionRecord.Snapshot? found)
    {
        var position = _positions.GetValueOrDefault(key);
        found = position?.LeaderEpoch == leaderEpoch ? position.PageAt(key, nowMs, from, PageRanges) : null;
        return new(found is null ? ErrorCode.FencedLeaderEpoch : ErrorCode.None);
    }

    /// <param name="isTransactional">True if the update takes effect only with its transaction. It is then stored as a snapshot, because
    /// an aborted delta would leave a gap in the slots.</param>
    public PositionDecision Update(PositionKey key, PositionUpdate update, bool isTransactional, long nowMs)
    {
        if (_positions.GetValueOrDefault(key) is not { } position) return new(ErrorCode.FencedStateEpoch);
        if (update.LeaderEpoch < position.LeaderEpoch) return new(ErrorCode.FencedLeaderEpoch);
        // The writer has stored its leader epoch with its read, so an administrator has since deleted and recreated the position.
        if (update.LeaderEpoch > position.LeaderEpoch) return new(ErrorCode.FencedStateEpoch);
        var lastSequence = (PendingOf(key)?.Last ?? position.Last).Sequence;
        if (update.Epoch != position.Epoch || update.Sequence <= lastSequence) return new(ErrorCode.FencedStateEpoch);
        return new(RecordOf(key, position, update, nowMs, asSnapshot: isTransactional));
    }

    /// <summary>A share group's leader creates its position. It stores later changes with <see cref="Update"/>.</summary>
    public PositionDecision Create(PositionKey key, StoredPosition next)
    {
        var position = _positions.GetValueOrDefault(key);
        var snapshot = new PositionRecord.Snapshot(key, next, new(0, next.LeaderEpoch, ""));
        if (position is null) return new(snapshot);
        if (next.LeaderEpoch < position.LeaderEpoch) return new(ErrorCode.FencedLeaderEpoch);
        // Another leader was new at the same time and has written first, or the write was overtaken by updates.
        var isStale = next.LeaderEpoch != position.LeaderEpoch || position.Last.Sequence > 0;
        return next.Epoch != position.Epoch || isStale ? new(ErrorCode.FencedStateEpoch) : new(snapshot);
    }

    /// <summary>Creates a position with progress that was made elsewhere. An existing position is newer, and stays.</summary>
    public PositionDecision Seed(PositionKey key, PositionState state, Epoch leaderEpoch) => _positions.ContainsKey(key)
        ? new(ErrorCode.None)
        : new(new PositionRecord.Snapshot(key, new(0, leaderEpoch, state), new(0, leaderEpoch, "")));

    /// <summary>An administrator moves the position, which fences its current writer.</summary>
    /// <param name="leaderEpoch">The epoch of the leader whose log has the new start, or none if the request came from elsewhere.</param>
    public PositionDecision Reset(PositionKey key, Offset start, Epoch leaderEpoch)
    {
        var position = _positions.GetValueOrDefault(key);
        var known = position?.LeaderEpoch ?? Epoch.None;
        if (!leaderEpoch.IsNone && leaderEpoch < known) return new(ErrorCode.FencedLeaderEpoch);
        var stored = new StoredPosition((position?.Epoch ?? 0) + 1, leaderEpoch.IsNone ? known : leaderEpoch, new(start, []));
        return new(new PositionRecord.Snapshot(key, stored, new(0, leaderEpoch, "")));
    }

    /// <summary>A mirror or a restore stores the position of another cluster. The first page replaces the position and fences its writer,
    /// and later pages add ranges.</summary>
    /// <param name="leaderEpoch">The current epoch of the copy, against which the owner will check that the log has its offsets.</param>
    public PositionDecision Import(PositionKey key, PositionDelta page, bool isFirst, Epoch leaderEpoch, long nowMs)
    {
        var position = _positions.GetValueOrDefault(key);
        if (position?.LeaderEpoch > leaderEpoch) return new(ErrorCode.FencedLeaderEpoch);
        if (!isFirst)
            return position?.Start == page.Start
                ? new(RecordOf(key, position, new(position.Epoch, position.LeaderEpoch, Sequence: 0, page), nowMs, asSnapshot: false))
                : new(ErrorCode.FencedStateEpoch);
        var stored = new StoredPosition((position?.Epoch ?? 0) + 1, leaderEpoch, new(page.Start, page.Ranges));
        var snapshot = new PositionRecord.Snapshot(key, stored, new(0, leaderEpoch, "") { Lagging = page.Lagging });
        var current = position?.SnapshotAt(key, nowMs);
        var isUnchanged = current?.Stored.State == stored.State && current.Last == snapshot.Last;
        return isUnchanged ? new(ErrorCode.None) : new(snapshot);
    }

    /// <summary>Returns the tombstones that delete a position. They must be written as one batch.</summary>
    public IEnumerable<PositionRecord> Delete(PositionKey key)
    {
        for (var slot = 0; slot < _usedSlots.GetValueOrDefault(key); slot++) yield return new PositionRecord.SlotDeleted(key, slot);
        yield return new PositionRecord.Deleted(key);
    }

    private static PositionRecord RecordOf(PositionKey key, Position position, PositionUpdate update, long nowMs, bool asSnapshot)
    {
        if (!asSnapshot && !position.IsSnapshotDue(update.Delta)) return new PositionRecord.Delta(key, position.Deltas, update);
        var next = new Position(position.SnapshotAt(key, nowMs), nowMs);
        next.Apply(update, nowMs);
        return next.SnapshotAt(key, nowMs);
    }

    private static long SizeOf(PositionKey key, int ranges) =>
        PositionBytes + (sizeof(char) * key.Owner.Length) + ((long)RangeBytes * ranges);

    private long SizeOf(PositionKey key) => _positions.TryGetValue(key, out var position) ? SizeOf(key, position.RangeCount) : 0;

    private PositionRecord.Snapshot? PendingOf(PositionKey key)
    {
        foreach (var (snapshot, _) in _pending.Values)
            if (snapshot.Key == key) return snapshot;
        return null;
    }

    /// <summary>A later record wins over an open transaction, as it does in the compacted log.</summary>
    private void Supersede(PositionKey key)
    {
        foreach (var (producer, pending) in _pending)
            if (pending.Snapshot.Key == key) _pending.Remove(producer);
    }
}

/// <summary>The outcome of a request to a <see cref="PositionTable"/>.</summary>
/// <param name="Record">The record that the log must commit before the request is answered, or null.</param>
internal readonly record struct PositionDecision(ErrorCode Error, PositionRecord? Record = null)
{
    public PositionDecision(PositionRecord record)
        : this(ErrorCode.None, record)
    {
    }
}
