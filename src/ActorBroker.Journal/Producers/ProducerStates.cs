using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Producers;

/// <summary>
/// Tracks a log's idempotent producers (KIP-98, KIP-447): their epochs and last batches, which decide whether a client's next batch is
/// appended, rejected or a duplicate, and their open transactions. The class does no I/O. The log passes every batch to
/// <see cref="Update"/>, in order, during both appends and recovery.
/// </summary>
internal sealed class ProducerStates
{
    /// <summary>The estimated memory of one producer, including its entries while a snapshot is written.</summary>
    public const int ProducerBytes = 512;

    private Dictionary<long, Producer>? _producers; // Most logs have no producers.

    /// <summary>The first offsets of the open transactions.</summary>
    private readonly SortedSet<long> _open = [];

    public int Count => _producers?.Count ?? 0;

    /// <summary>Returns whether the log has batches of this producer. Otherwise its next batch may have any sequence.</summary>
    public bool Contains(long producerId) => _producers is not null && _producers.ContainsKey(producerId);

    /// <summary>The offset at which the oldest open transaction begins, or none if no transaction is open.</summary>
    public Offset FirstOpenTransaction => _open.Count > 0 ? new(_open.Min) : Offset.None;

    /// <summary>Returns whether the log has records of the producer's present transaction.</summary>
    public bool IsInTransaction(long producerId, short epoch) =>
        _producers is not null && _producers.TryGetValue(producerId, out var known) && known.Epoch == epoch
            && !known.OpenTransaction.IsNone;

    /// <summary>Returns whether the log has records of an unfinished transaction of this producer, in any epoch.</summary>
    public bool HasOpenTransaction(long producerId) => !OpenTransactionOf(producerId).IsNone;

    /// <summary>Returns whether the producer's unfinished transaction is from before one of its epochs.</summary>
    public bool HasOpenTransactionBefore(long producerId, int epoch) =>
        _producers is not null && _producers.TryGetValue(producerId, out var known) && known.Epoch < epoch && !known.OpenTransaction.IsNone;

    /// <summary>Returns the offset at which the producer's unfinished transaction begins, or none.</summary>
    public Offset OpenTransactionOf(long producerId) =>
        _producers is not null && _producers.TryGetValue(producerId, out var known) ? known.OpenTransaction : Offset.None;

    /// <summary>Checks a marker, which ends the producer's transaction. A repeated marker is appended twice, without harm.</summary>
    public ErrorCode Check(in RecordBatchHeader marker, int coordinatorEpoch) =>
        _producers is null || !_producers.TryGetValue(marker.ProducerId, out var known) ? ErrorCode.None
        : marker.ProducerEpoch < known.Epoch ? ErrorCode.InvalidProducerEpoch
        : coordinatorEpoch < known.CoordinatorEpoch ? ErrorCode.TransactionCoordinatorFenced
        : ErrorCode.None;

    /// <summary>Compares a client's batch with the producer's last ones.</summary>
    public SequenceCheck Check(in RecordBatchHeader batch)
    {
        if (!batch.HasProducerId || _producers is null || !_producers.TryGetValue(batch.ProducerId, out var known))
            return SequenceCheck.Append;
        // The broker itself writes the offsets that a transaction commits, without sequences.
        if (batch.BaseSequence < 0)
            return batch.ProducerEpoch < known.Epoch ? SequenceCheck.Refuse(ErrorCode.InvalidProducerEpoch) : SequenceCheck.Append;
        if (batch.ProducerEpoch == known.Epoch && known.Batches.TryFind(batch.BaseSequence, batch.LastSequence, out var earlier)
            && (!batch.Attributes.IsTransactional || known.IsInOpenTransaction(earlier)))
            return SequenceCheck.Duplicate(earlier);
        if (batch.ProducerEpoch < known.Epoch)
            return SequenceCheck.Refuse(ErrorCode.InvalidProducerEpoch);
        if (!batch.Attributes.IsTransactional && !known.OpenTransaction.IsNone)
            return SequenceCheck.Refuse(ErrorCode.InvalidTxnState);
        var ahead = (batch.BaseSequence - known.NextSequence(batch.ProducerEpoch)) & int.MaxValue; // The sequence after 2147483647 is 0.
        return ahead == 0 ? SequenceCheck.Append
            : ahead < int.MaxValue / 2 ? SequenceCheck.GapAfter(known.NewestOrNone)
            : SequenceCheck.Refuse(ErrorCode.OutOfOrderSequenceNumber);
    }

    /// <summary>Adds a batch that is in the log, even if <see cref="Check"/> would refuse it.</summary>
    /// <param name="batch">The header with the offsets of the log.</param>
    /// <param name="seenMs">The time of the producer's last activity, for <see cref="Expire"/>.</param>
    /// <param name="marker">The record of a control batch.</param>
    /// <returns>The transaction that the batch aborts, or null.</returns>
    public AbortedTransaction? Update(in RecordBatchHeader batch, long seenMs, ControlRecord? marker = null)
    {
        if (!batch.HasProducerId) return null;
        if (batch.ResetsProducers)
        {
            Clear();
            return null;
        }
        var producer = GetOrAdd(batch.ProducerId);
        if (producer.Epoch != batch.ProducerEpoch)
        {
            producer.Epoch = batch.ProducerEpoch;
            producer.Batches.Clear();
        }
        producer.LastTimestampMs = batch.MaxTimestampMs;
        producer.SeenMs = seenMs;
        if (batch.Attributes.IsControl)
        {
            if (marker is { } end) producer.CoordinatorEpoch = end.CoordinatorEpoch;
            var first = producer.OpenTransaction;
            if (first.IsNone) return null;
            _open.Remove(first.Value);
            producer.OpenTransaction = Offset.None;
            if (marker is not { Type: ControlRecordType.Abort }) return null;
            var stable = FirstOpenTransaction.IsNone ? batch.NextOffset : FirstOpenTransaction;
            return new(batch.ProducerId, first, batch.LastOffset, stable);
        }
        if (batch.BaseSequence >= 0)
            producer.Batches.Add(new(batch.LastSequence, batch.LastOffset, batch.LastOffsetDelta, batch.MaxTimestampMs));
        if (batch.Attributes.IsTransactional && producer.OpenTransaction.IsNone)
        {
            producer.OpenTransaction = batch.BaseOffset;
            _open.Add(batch.BaseOffset.Value);
        }
        return null;
    }

    /// <summary>Removes producers that were idle for longer than <paramref name="idleMs"/> and have no open
    /// transaction.</summary>
    /// <remarks>The method never removes <see cref="RecordBatchHeader.DelayedProducerId"/>, because a broker that was down for long may
    /// repeat its last batch.</remarks>
    /// <param name="nowMs">The time by which data expires, or 0 if the clock can't be trusted yet.</param>
    /// <returns>The number of removed producers.</returns>
    public int Expire(long nowMs, long idleMs)
    {
        if (_producers is null || nowMs == 0) return 0;
        var before = _producers.Count;
        foreach (var (id, producer) in _producers) // .NET allows removing during the enumeration.
        {
            if (producer.SeenMs < 0) producer.SeenMs = nowMs; // A producer without a timestamp counts as seen now.
            if (nowMs - producer.SeenMs > idleMs && producer.OpenTransaction.IsNone && id != RecordBatchHeader.DelayedProducerId)
                _producers.Remove(id);
        }
        return before - _producers.Count;
    }

    /// <summary>Removes all other producers, along with their open transactions.</summary>
    /// <remarks>Like <see cref="Expire"/>, it never removes <see cref="RecordBatchHeader.DelayedProducerId"/>.</remarks>
    public void KeepOnly(IReadOnlySet<long> producerIds)
    {
        if (_producers is null) return;
        foreach (var (id, producer) in _producers)
        {
            if (producerIds.Contains(id) || id == RecordBatchHeader.DelayedProducerId) continue;
            _producers.Remove(id);
            _open.Remove(producer.OpenTransaction.Value);
        }
    }

    public void Clear()
    {
        _producers = null;
        _open.Clear();
    }

    /// <summary>Replaces all producers by those of a snapshot.</summary>
    public void Load(IReadOnlyList<ProducerSnapshotEntry> entries)
    {
        Clear();
        foreach (var entry in entries)
        {
            var producer = GetOrAdd(entry.ProducerId);
            producer.Epoch = entry.ProducerEpoch;
            producer.LastTimestampMs = entry.TimestampMs;
            producer.CoordinatorEpoch = entry.CoordinatorEpoch;
            producer.OpenTransaction = entry.OpenTransaction;
            if (!entry.OpenTransaction.IsNone) _open.Add(entry.OpenTransaction.Value);
            producer.SeenMs = entry.TimestampMs;
            if (entry.LastSequence >= 0)
                producer.Batches.Add(new(entry.LastSequence, entry.LastOffset, entry.OffsetDelta, entry.TimestampMs));
        }
    }

    /// <summary>The last batches of each producer, ordered by producer id, and the newest batch last.</summary>
    /// <remarks>Kafka writes only the newest batch, and of several entries uses the last one, so it can read these snapshots. But
    /// a client may have several batches in flight. After a restart of the leader it sends all of them again, and each must be
    /// found as a duplicate. The newest entry has the broker's time instead of the records' timestamp, so that a producer of old records
    /// does not expire at a restart.</remarks>
    public IReadOnlyList<ProducerSnapshotEntry> ToSnapshot() => Entries(static producer => producer.SeenMs);

    /// <summary>The entries of <see cref="ToSnapshot"/> with the timestamps of the records, for DescribeProducers.</summary>
    public IReadOnlyList<ProducerSnapshotEntry> Describe() => Entries(static producer => producer.LastTimestampMs);

    private List<ProducerSnapshotEntry> Entries(Func<Producer, long> lastTimeOf)
    {
        if (_producers is null) return [];
        var entries = new List<ProducerSnapshotEntry>(_producers.Count);
        foreach (var (id, producer) in _producers.OrderBy(known => known.Key))
        {
            for (var age = producer.Batches.Count - 1; age > 0; age--)
                entries.Add(Entry(id, producer, producer.Batches[age], producer.Batches[age].TimestampMs));
            entries.Add(Entry(id, producer, producer.NewestOrNone, lastTimeOf(producer)));
        }
        return entries;
    }

    private static ProducerSnapshotEntry Entry(long id, Producer producer, in BatchMetadata batch, long timestampMs) => new(
        id, producer.Epoch, batch.LastSequence, batch.LastOffset, batch.OffsetDelta, timestampMs, producer.CoordinatorEpoch,
        producer.OpenTransaction);

    private Producer GetOrAdd(long id)
    {
        _producers ??= [];
        if (!_producers.TryGetValue(id, out var producer)) _producers[id] = producer = new Producer();
        return producer;
    }

    private sealed class Producer
    {
        public RecentBatches Batches;
        public short Epoch = -1;
        public int CoordinatorEpoch = -1;
        public long LastTimestampMs = -1;
        public long SeenMs;
        public Offset OpenTransaction = Offset.None;

        public BatchMetadata NewestOrNone => Batches.Count > 0 ? Batches.Newest : new BatchMetadata(-1, Offset.None, 0, -1);

        /// <summary>A batch from before the last marker is never repeated. If its answer was lost and the client has aborted, librdkafka
        /// gives its sequence to the first batch of the next transaction, whose records the log does not have.</summary>
        public bool IsInOpenTransaction(in BatchMetadata batch) => !OpenTransaction.IsNone && batch.LastOffset >= OpenTransaction;

        /// <summary>The sequence at which the next batch of this epoch must start. A new epoch starts at 0.</summary>
        public int NextSequence(short epoch) =>
            epoch != Epoch || Batches.Count == 0 || Batches.Newest.LastSequence == int.MaxValue
                ? 0 : Batches.Newest.LastSequence + 1;
    }
}

/// <summary>The result of <see cref="ProducerStates.Check"/>.</summary>
/// <param name="IsDuplicate">The log has the batch already. The broker answers with its offsets and without an error.</param>
/// <param name="IsGap">The batch is refused because the one before it is missing.</param>
/// <param name="Earlier">The log's copy of a duplicate; or before a gap the producer's last batch, with <see cref="Offset.None"/>
/// if there is none.</param>
internal readonly record struct SequenceCheck(ErrorCode Error, bool IsDuplicate, bool IsGap, BatchMetadata Earlier)
{
    public static readonly SequenceCheck Append;

    public bool MayAppend => Error == ErrorCode.None && !IsDuplicate;

    public static SequenceCheck Duplicate(in BatchMetadata earlier) => new(ErrorCode.None, true, false, earlier);

    public static SequenceCheck GapAfter(in BatchMetadata last) => new(ErrorCode.OutOfOrderSequenceNumber, false, true, last);

    public static SequenceCheck Refuse(ErrorCode error) => new(error, false, false, default);
}
