using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Replicas;

/// <summary>
/// Remembers batches of idempotent producers that were refused with a retriable error. A later batch of the same producer, sent
/// before the producer knew of the refusal, has a sequence gap before it that the broker caused. It gets the same retriable error
/// instead of OUT_OF_ORDER_SEQUENCE_NUMBER, which would make the producer give up, or start a new epoch in which the broker can't
/// recognise its retries.
/// <para>A new leader also refuses the first batch after a gap once with a retriable error, because the missing batch may still
/// be on its way from the previous leader back to the client and then to this one. librdkafka (2.0 to 2.15) waits for that batch,
/// but not always: when a request to the previous leader times out or its connection breaks, the request counts as finished
/// before its records are queued again, and meanwhile the next batch can be sent to the new leader.</para>
/// </summary>
/// <remarks>The number of producers and the time are limited. Beyond these limits, a gap is an ordinary error. All times are since one
/// fixed start.</remarks>
internal sealed class RejectedBatches
{
    private const int MaxProducers = 1000;

    /// <summary>The time for which a refusal is kept. Clients retry within seconds.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(1);

    private readonly Dictionary<long, Refused> _byProducer = [];

    /// <summary>The first refused batch of a producer.</summary>
    private readonly record struct Refused(short Epoch, int Sequence, ErrorCode Error, TimeSpan At);

    /// <summary>Notes that the batch was refused with a retriable error.</summary>
    public void Add(in RecordBatchHeader batch, ErrorCode error, TimeSpan now)
    {
        if (!batch.HasProducerId) return;
        if (_byProducer.TryGetValue(batch.ProducerId, out var known))
        {
            if (batch.ProducerEpoch < known.Epoch) return;
            if (batch.ProducerEpoch == known.Epoch && IsAfter(batch.BaseSequence, known.Sequence)) return;
        }
        else if (!HasRoom(now)) _byProducer.Clear();
        _byProducer[batch.ProducerId] = new(batch.ProducerEpoch, batch.BaseSequence, error, now);
    }

    /// <summary>Returns the error for a batch with a sequence gap before it.</summary>
    /// <param name="isNewLeader">True if the log has no batch of this producer from the current leader epoch.</param>
    public ErrorCode ErrorForGap(in RecordBatchHeader batch, bool isNewLeader, TimeSpan now)
    {
        if (ErrorAfterRefused(batch, now) is not ErrorCode.None and var error) return error;
        var isKnown = TryFind(batch, now, out var refused);
        // The producer has sent the refused batch again, and the missing batch has not arrived.
        if (isKnown && batch.BaseSequence == refused.Sequence) return ErrorCode.OutOfOrderSequenceNumber;
        // Without room to remember the refusal, the batch could be refused forever.
        if (!isNewLeader || (!_byProducer.ContainsKey(batch.ProducerId) && !HasRoom(now))) return ErrorCode.OutOfOrderSequenceNumber;
        Add(batch, ErrorCode.NotEnoughReplicas, now);
        return ErrorCode.NotEnoughReplicas;
    }

    /// <summary>Returns the error for a batch of a producer that the log does not know. Without an error, the log accepts the batch with
    /// any sequence, and would then refuse the retry of an earlier batch forever.</summary>
    /// <param name="expectsFirstBatch">True if a producer that does not start with sequence 0 probably has an earlier batch, which was
    /// refused elsewhere or before this replica had started. The leader then refuses its later batch once.</param>
    public ErrorCode ErrorForUnknownProducer(in RecordBatchHeader batch, bool expectsFirstBatch, TimeSpan now)
    {
        if (ErrorAfterRefused(batch, now) is not ErrorCode.None and var error) return error;
        if (!expectsFirstBatch || batch.BaseSequence == 0 || TryFind(batch, now, out _)) return ErrorCode.None;
        Add(batch, ErrorCode.NotEnoughReplicas, now);
        return ErrorCode.NotEnoughReplicas;
    }

    /// <summary>Notes that the log accepts the batch. If it is the refused batch, the refusal is removed.</summary>
    public void Accepted(in RecordBatchHeader batch)
    {
        if (_byProducer.Count == 0 || !_byProducer.TryGetValue(batch.ProducerId, out var refused)) return;
        if (batch.ProducerEpoch != refused.Epoch || !IsAfter(refused.Sequence, batch.LastSequence))
            _byProducer.Remove(batch.ProducerId);
    }

    /// <summary>Notes that a batch has failed permanently. If it is the refused batch, later batches must no longer wait for it.</summary>
    public void Abandoned(in RecordBatchHeader batch)
    {
        if (_byProducer.TryGetValue(batch.ProducerId, out var refused) && refused.Epoch == batch.ProducerEpoch
            && refused.Sequence == batch.BaseSequence)
            _byProducer.Remove(batch.ProducerId);
    }

    /// <summary>Returns the error for a batch that follows a refused batch of the same producer, and no error for any other
    /// batch.</summary>
    private ErrorCode ErrorAfterRefused(in RecordBatchHeader batch, TimeSpan now) =>
        TryFind(batch, now, out var refused) && IsAfter(batch.BaseSequence, refused.Sequence) ? refused.Error : ErrorCode.None;

    /// <summary>Finds a recent refusal of the same producer and producer epoch.</summary>
    private bool TryFind(in RecordBatchHeader batch, TimeSpan now, out Refused refused)
    {
        refused = default;
        return _byProducer.TryGetValue(batch.ProducerId, out refused) && refused.Epoch == batch.ProducerEpoch && now - refused.At <= Kept;
    }

    private bool HasRoom(TimeSpan now)
    {
        if (_byProducer.Count < MaxProducers) return true;
        foreach (var (id, refused) in _byProducer) // A dictionary allows removals during an enumeration.
            if (now - refused.At > Kept) _byProducer.Remove(id);
        return _byProducer.Count < MaxProducers;
    }

    /// <summary>Sequences continue with 0 after 2147483647.</summary>
    private static bool IsAfter(int sequence, int other) =>
        sequence != other && ((sequence - other) & int.MaxValue) < int.MaxValue / 2;
}
