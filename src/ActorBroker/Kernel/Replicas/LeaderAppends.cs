using ActorBroker.Core;
using ActorBroker.Core.Quotas;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Producers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>
/// Handles a leader's appends during one leader epoch, from arrival to response. An append is staged when it arrives. A
/// <see cref="WriteStaged"/> message, sent with the first staged append, arrives after the other appends in the mailbox and writes all of
/// them with one call. An append then either completes immediately, or waits until its records are flushed (<c>flush.messages</c>) and
/// committed (acks=all).
/// </summary>
internal sealed class LeaderAppends
{
    /// <summary>From this size on, the staged appends are written before the next message.</summary>
    private const int MaxStagedBytes = 1 << 20;

    private const string InDoubt = "The partition has lost records while a transaction of this producer was open. Abort the transaction.";

    private readonly ReplicaEnvironment _environment;
    private readonly IActorRef _replica;
    private readonly LeaderState _leader;
    private readonly ReplicaDisk _disk;
    private readonly RejectedBatches _refused;
    private readonly Action<Exception?> _written;

    // An append leaves its queue before it is answered, because its connection then uses the request object for another batch.
    private readonly Queue<Append> _staged = new();
    private readonly Queue<Append> _unflushed = new();

    /// <summary>The appends that wait for their answer, usually until their records are committed.</summary>
    private readonly TicketTable<Append> _uncommitted = new();

    private readonly TransactionVerifier _transactions;
    private readonly ConditionalAppends _conditions;
    private readonly StateAccount _producerMemory;
    private int _stagedBytes;

    /// <param name="Bytes">The size of the batch, or 0 for a duplicate or a conflict, which is not written.</param>
    /// <param name="Conflict">The condition that does not hold, so that the batch is not stored.</param>
    private readonly record struct Append(AppendRequest Request, Offset BaseOffset, Offset End, int Bytes, RecordError? Conflict = null);

    /// <summary>The replica's actor sends this message to itself, to write the staged appends.</summary>
    public sealed record WriteStaged
    {
        public static readonly WriteStaged Instance = new();
    }

    public LeaderAppends(
        ReplicaEnvironment environment, IActorRef replica, LeaderState leader, ReplicaDisk disk, RejectedBatches refused,
        ConditionalAppends conditions, StateAccount producerMemory)
    {
        _producerMemory = producerMemory;
        _environment = environment;
        _replica = replica;
        _leader = leader;
        _disk = disk;
        _refused = refused;
        _conditions = conditions;
        _written = Written;
        _transactions = new TransactionVerifier(environment, disk, replica);
    }

    /// <summary>The log is not kept in a field, because it may move to another directory.</summary>
    private PartitionLog PartitionLog => _disk.PartitionLog!;

    /// <inheritdoc cref="Core.Metadata.PartitionImage.LossEpoch"/>
    public Epoch LossEpoch { get; init; } = Epoch.None;

    /// <summary>The number of appends with acks=all that wait for followers.</summary>
    public int UncommittedCount => _uncommitted.Count;

    /// <summary>Checks the producer's sequence and the records' conditions, and stages the batch.</summary>
    public void Add(AppendRequest request)
    {
        if (!_conditions.Delays(request)) Check(request);
    }

    /// <summary>Continues the appends that waited for the key index.</summary>
    public void KeysFound(ConditionalAppends.Found found)
    {
        foreach (var (request, error) in _conditions.Take(found))
        {
            if (error.IsNone)
            {
                Check(request);
                continue;
            }
            _refused.Add(request.Header, error.Code, _environment.Now);
            request.Refused(error);
        }
    }

    /// <inheritdoc cref="ConditionalAppends.Forget"/>
    public void ForgetKeys() => _conditions.Forget();

    /// <summary>Returns whether the marker of an open transaction may have been lost. It would then share the outcome of its producer's
    /// next one. So it takes no more records, and any marker that can't be shown to be its own aborts it.</summary>
    /// <param name="first">The offset at which the transaction begins, or none.</param>
    public bool IsInDoubt(Offset first) =>
        !first.IsNone && !LossEpoch.IsNone && PartitionLog.Epochs.At(Offset.Max(first, PartitionLog.LogStartOffset)) < LossEpoch;

    private void Check(AppendRequest request)
    {
        if (PartitionLog.Config.IsMirrored || request.Origin is AppendOrigin.Mirror)
        {
            AddToMirror(request);
            return;
        }
        if (request.Header.Attributes.IsControl)
        {
            AddMarker(request);
            return;
        }
        var result = PartitionLog.Producers.Check(request.Header);
        if (result.IsDuplicate) AnswerAfter(new(request, result.Earlier.BaseOffset, result.Earlier.LastOffset + 1, Bytes: 0));
        else if (request.TransactionalId is not null && _transactions.Delays(request)) return;
        else if (ContinuesDoubtful(request.Header)) request.Refused(ErrorCode.TransactionAbortable, InDoubt);
        else if (result.IsGap)
            request.Refused(_refused.ErrorForGap(request.Header, result.Earlier.LastOffset < _leader.EpochStart, _environment.Now));
        else if (!result.MayAppend) request.Refused(result.Error);
        else if (FollowsRefused(request, out var error)) request.Refused(error);
        else if (IsOfNewProducer(request) && !_producerMemory.Admits(ProducerStates.ProducerBytes)) RejectProducer(request);
        else if (request.Conditions is { Count: > 0 } && _conditions.Accept(request) is { IsNone: false } conflict)
            AnswerAfter(new(request, Offset.None, PartitionLog.NextOffset, Bytes: 0, conflict.Records[0]));
        else Stage(request);
    }

    /// <summary>A coordinator lets a producer write in a new epoch only after its markers. So one is lost, even without a report.</summary>
    private bool ContinuesDoubtful(in RecordBatchHeader batch) => batch.Attributes.IsTransactional
        && (IsInDoubt(PartitionLog.Producers.OpenTransactionOf(batch.ProducerId))
            || (PartitionLog.Producers.HasOpenTransactionBefore(batch.ProducerId, batch.ProducerEpoch) && !PartitionLog.Damage.IsStale));

    /// <summary>Coordinators and the delivery of delayed records write what a broker has already accepted.</summary>
    private bool IsOfNewProducer(AppendRequest request) =>
        request.Header is { HasProducerId: true, ProducerId: not RecordBatchHeader.DelayedProducerId and var id }
        && request.Origin is AppendOrigin.Producer or AppendOrigin.Delayed && !PartitionLog.Producers.Contains(id);

    private void RejectProducer(AppendRequest request)
    {
        _refused.Abandoned(request.Header);
        request.Refused(ErrorCode.PolicyViolation, _producerMemory.Pool.Problem);
    }

    /// <summary>Continues the batches of a transaction that waited for the coordinator's answer.</summary>
    public void Verified(TransactionVerifier.Verified verified)
    {
        foreach (var request in _transactions.Take(verified))
        {
            var isOfTransaction = request.Header.ProducerEpoch == verified.Epoch;
            if (!isOfTransaction || verified.Error == ErrorCode.None)
            {
                if (isOfTransaction) request.TransactionalId = null; // The batch needs no verification any more.
                Check(request);
                continue;
            }
            if (verified.Error == ErrorCode.NotEnoughReplicas) _refused.Add(request.Header, verified.Error, _environment.Now);
            request.Refused(verified.Error, "The coordinator did not confirm that the partition belongs to the producer's transaction.");
        }
    }

    /// <summary>Writes what is staged.</summary>
    /// <param name="isUrgent">See <see cref="ReplicaDisk.Write"/>.</param>
    public void Write(bool isUrgent = false)
    {
        if (_staged.Count > 0) _disk.Write(_written, isUrgent); // An earlier write may have included all appends.
    }

    public void WriteIfFull()
    {
        if (_stagedBytes >= MaxStagedBytes && !_disk.IsBusy) Write();
    }

    /// <summary>Continues the appends whose records are flushed, up to this offset.</summary>
    public void Flushed(Offset upTo)
    {
        while (_unflushed.TryPeek(out var append) && append.End <= upTo)
        {
            _unflushed.Dequeue();
            if (append.End > _leader.LogEnd) _leader.Appended(append.End, append.Bytes);
            AnswerOrDelay(append);
        }
        if (_unflushed.Count > 0) _disk.Flush();
    }

    /// <summary>Answers an append, as an effect of <see cref="LeaderState"/> asks.</summary>
    public void Answer(Ticket append, ErrorCode error) => Answer(_uncommitted.Take(append), error);

    /// <summary>Refuses the appends that wait for a flush, a coordinator or a key, when the leader epoch ends or the log fails.</summary>
    public void RefuseUnflushed(ErrorCode error, string? message = null)
    {
        while (_unflushed.TryDequeue(out var append)) append.Request.Refused(error, message);
        foreach (var request in _transactions.TakeAll()) request.Refused(error, message);
        foreach (var request in _conditions.TakeAll()) request.Refused(error, message);
    }

    /// <summary>Keeps a mirrored log identical to its source. The source has already checked the producers of its batches.</summary>
    private void AddToMirror(AppendRequest request)
    {
        var header = request.Header;
        var config = PartitionLog.Config;
        if (request.Origin is AppendOrigin.Mirror)
        {
            if (config.IsMirrored && !request.FollowsRejected && header.BaseOffset == PartitionLog.NextOffset) Stage(request);
            else request.Refused(ErrorCode.OffsetOutOfRange, $"The log does not accept a mirrored batch at offset {header.BaseOffset}.");
        }
        // This batch was admitted before a mirror adopted the topic, or it is a delayed one, which must wait for the promotion.
        else if (!header.Attributes.IsControl) request.Refused(ErrorCode.NotEnoughReplicas, "The topic is a read-only mirror.");
        else if (config.IsBeingAdopted && PartitionLog.Producers.HasOpenTransaction(header.ProducerId)) AddMarker(request);
        // The marker's transaction has no records here. An open transaction with the same producer ID belongs to the source.
        else request.Appended(Offset.None, _leader.LogStart);
    }

    /// <summary>Ends a transaction in this partition.</summary>
    private void AddMarker(AppendRequest request)
    {
        var marker = ControlRecord.Of(request.Batch.Span);
        var (producers, id, epoch) = (PartitionLog.Producers, request.Header.ProducerId, request.Header.ProducerEpoch);
        var error = marker is not { } valid ? ErrorCode.InvalidRecord
            : request.EndsEpoch && producers.IsInTransaction(id, epoch) ? ErrorCode.InvalidProducerEpoch // The marker is late (KIP-1228).
            : producers.Check(request.Header, valid.CoordinatorEpoch);
        var mayEndAnother = request.EndsEpoch
            ? producers.HasOpenTransactionBefore(id, epoch - 1)
            : IsInDoubt(producers.OpenTransactionOf(id));
        var doubtful = marker is { Type: ControlRecordType.Commit } && mayEndAnother ? marker : null;
        // The old transaction may look open only because its marker is corrupt. The coordinator retries until that is settled.
        if (error == ErrorCode.None && doubtful is not null && PartitionLog.Damage.IsStale) error = ErrorCode.KafkaStorageError;
        if (error != ErrorCode.None)
        {
            request.Refused(error);
            return;
        }
        if (doubtful is { } commit) TurnIntoAbort(request, commit);
        Stage(request);
        foreach (var waiting in _transactions.TakeAtMarker(request.Header.ProducerId)) Check(waiting);
    }

    /// <summary>The request's header stays valid except for its CRC, which the log takes from the bytes.</summary>
    private void TurnIntoAbort(AppendRequest request, ControlRecord commit)
    {
        var header = request.Header;
        Log.CommitInDoubt(_environment.Log, PartitionLog.Partition, PartitionLog.Producers.OpenTransactionOf(header.ProducerId));
        var abort = commit with { Type = ControlRecordType.Abort };
        request.Batch = abort.ToBatch(header.MaxTimestampMs, header.ProducerId, header.ProducerEpoch);
    }

    /// <summary>Refuses the staged appends, when the actor ends before it has written them.</summary>
    public void RefuseStaged(ErrorCode error)
    {
        while (_staged.TryDequeue(out var append)) append.Request.Refused(error);
    }

    /// <summary>Checks whether the batch follows a refused batch. This matters only if the log does not know the producer. Otherwise the
    /// sequence shows the gap, and the refused batch may have reached the log through another leader.</summary>
    private bool FollowsRefused(AppendRequest request, out ErrorCode error)
    {
        var batch = request.Header;
        error = ErrorCode.None;
        if (!batch.HasProducerId || batch.BaseSequence < 0 || PartitionLog.Producers.Contains(batch.ProducerId)) return false;
        // A new log has all batches of its producers. A delayed batch has passed the topic's leader, whose refusals this log does not see.
        var expectsFirstBatch = PartitionLog.LogStartOffset == Offset.Zero || request.Origin is AppendOrigin.Delayed;
        error = _refused.ErrorForUnknownProducer(batch, expectsFirstBatch, _environment.Now);
        return error != ErrorCode.None;
    }

    /// <summary>A duplicate is answered together with the first batch. A conflict is answered when the records that cause it are as safe as
    /// the client's acks demand: a failover can't undo it then, and the client can read them.</summary>
    private void AnswerAfter(in Append append)
    {
        if (append.End > _leader.LogEnd) Add(append); // The log has not yet written or flushed up to that offset.
        else AnswerOrDelay(append);
    }

    private void Stage(AppendRequest request)
    {
        var placement = PartitionLog.Stage(request.Batch, request.Header, _leader.LeaderEpoch, _environment.NowMs);
        _refused.Accepted(request.Header);
        request.LogAppendTimeMs = placement.LogAppendTimeMs;
        Add(new Append(request, placement.BaseOffset, placement.LastOffset + 1, request.Batch.Length));
    }

    private void Add(in Append append)
    {
        if (_staged.Count == 0) _replica.Tell(WriteStaged.Instance, _replica);
        _staged.Enqueue(append);
        _stagedBytes += append.Bytes;
    }

    private void Written(Exception? failure)
    {
        if (failure is not null) RefuseNotWritten(failure);
        if (_unflushed.Count > 0 || PartitionLog.MustFlushBeforeAcknowledging)
        {
            while (_staged.TryDequeue(out var append)) _unflushed.Enqueue(append);
            if (_unflushed.Count > 0) _disk.Flush();
        }
        else if (_staged.Count > 0)
        {
            _leader.Appended(PartitionLog.LogEndOffset, _stagedBytes);
            while (_staged.TryDequeue(out var append)) AnswerOrDelay(append);
        }
        _stagedBytes = 0;
    }

    private void RefuseNotWritten(Exception failure)
    {
        var end = PartitionLog.IsOffline ? Offset.Zero : PartitionLog.LogEndOffset;
        _stagedBytes = 0;
        ForgetKeys(); // The log lacks batches whose sequence numbers were counted.
        for (var left = _staged.Count; left > 0; left--)
        {
            var append = _staged.Dequeue();
            if (append.End <= end)
            {
                _staged.Enqueue(append);
                _stagedBytes += append.Bytes;
                continue;
            }
            _refused.Add(append.Request.Header, ErrorCode.KafkaStorageError, _environment.Now);
            append.Request.Refused(ErrorCode.KafkaStorageError, failure.Message);
        }
    }

    /// <summary>Each answer is an effect of the leader, and so follows the marks of fetches. A fetch that a client sends after the answer
    /// must find the records.</summary>
    private void AnswerOrDelay(in Append append)
    {
        var ticket = _uncommitted.Add(append);
        if (append.Request.Acks != -1) _leader.AnswerProduce(ticket, ErrorCode.None);
        else if (_leader.IsCommitted(append.End)) _leader.AnswerProduce(ticket, _leader.CommittedAnswer);
        else _leader.DelayProduce(ticket, append.End, _environment.Now + append.Request.Timeout);
    }

    private void Answer(in Append append, ErrorCode error)
    {
        if (error != ErrorCode.None) append.Request.Refused(error);
        else if (append.Conflict is { } conflict) append.Request.Refused(new(ErrorCode.InvalidRecord, conflict.Message, [conflict]));
        else append.Request.Appended(append.BaseOffset, _leader.LogStart);
    }
}
