using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Transactions;

/// <summary>
/// The state machine for one transactional ID: its producer, the partitions in its transaction, and how the transaction ends. It has no
/// clock and no log, and sends nothing: <see cref="Step"/> takes an input and returns effects.
/// </summary>
/// <remarks>
/// <code>
/// Empty, CompleteCommit, CompleteAbort  Add                    Ongoing
/// Ongoing                               End                    PrepareCommit or PrepareAbort
/// Ongoing                               Init, or the timeout   PrepareAbort, with the next epoch, so the old producer can't go on
/// PrepareCommit, PrepareAbort           all have markers       CompleteCommit, CompleteAbort
/// all but Ongoing and Prepare           Init                   Empty, with the next epoch
/// </code>
/// Each state counts when the log has it. The decision is in the log before the first marker is written, so a transaction ends the same way
/// in all partitions, whatever fails. Requests that come while a state is appended or a transaction ends wait for it; Kafka refuses them,
/// and its clients try again later.
/// </remarks>
internal sealed class TransactionalProducer(TransactionSettings settings)
{
    /// <summary>From this version of the protocol on, each transaction has its own epoch (KIP-890).</summary>
    private const short FirstVersionWithEpochs = 2;

    /// <summary>The estimated memory of a transactional ID without its name, and of a partition in its transaction.</summary>
    private const int IdBytes = 1 << 10, PartitionBytes = 192;

    /// <summary>The time that the leaders have for the first attempt. If they are only slow, another attempt adds to their work.</summary>
    private static readonly TimeSpan RetryUnanswered = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryRefused = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(20);

    private readonly List<TransactionEffect> _effects = [];
    private readonly Queue<TransactionInput> _waiting = new();
    private (TransactionState? Next, Action<ErrorCode> Then)? _append;
    private ImmutableHashSet<TopicPartition> _unmarked = [];

    /// <summary>Counts the attempts of all transactions, so that a late answer does not count for the next transaction.</summary>
    private int _attempt;

    /// <summary>Counts the attempts of the present transaction. The count restarts at 0 when a partition has a new leader.</summary>
    private int _tries;
    private DateTimeOffset _now;

    /// <summary>The stored state, or null if the id is new.</summary>
    public TransactionState? State { get; private set; }

    /// <summary>The partitions whose marker is missing while a transaction ends, and otherwise those of the open transaction.</summary>
    public IReadOnlyCollection<TopicPartition> PendingPartitions => State is { IsEnding: true } ? _unmarked : State?.Partitions ?? [];

    /// <summary>True if no producer uses the transactional id, and the log does not have it.</summary>
    public bool IsUnused => State is null && _append is null && _waiting.Count == 0;

    /// <summary>True while a state is being appended, or a transaction is ending. Otherwise no request is waiting either.</summary>
    public bool IsBusy => _append is not null || State is { IsEnding: true };

    /// <summary>Estimates the memory of the transactional ID, including a state that is being appended.</summary>
    public long SizeOf(string id) => IsUnused
        ? 0
        : IdBytes + (sizeof(char) * id.Length) + ((long)PartitionBytes * ((_append?.Next ?? State)?.Partitions.Count ?? 0));

    /// <summary>Estimates how much memory an input adds.</summary>
    public long GrowthOf(string id, TransactionInput input) => input switch
    {
        TransactionInput.Init when IsUnused => IdBytes + (sizeof(char) * id.Length),
        TransactionInput.Add add when State is { } state =>
            (long)PartitionBytes * add.Partitions.Count(partition => !state.Partitions.Contains(partition)),
        _ => 0,
    };

    /// <summary>Continues from the state in the log.</summary>
    public static (TransactionalProducer Producer, ImmutableArray<TransactionEffect> Effects) Restore(
        TransactionState state, TransactionSettings settings, DateTimeOffset now)
    {
        var producer = new TransactionalProducer(settings) { State = state, _now = now };
        if (state.IsEnding) producer.BeginMarkers();
        return (producer, producer.TakeEffects());
    }

    public ImmutableArray<TransactionEffect> Step(TransactionInput input, DateTimeOffset now)
    {
        _now = now;
        switch (input)
        {
            case TransactionInput.Appended(var error): Appended(error); break;
            case TransactionInput.MarkersWritten written: MarkersWritten(written); break;
            case TransactionInput.Retry(var hasNewLeader):
                // Earlier failures say nothing about this leader, which may refuse the marker until it is ready.
                if (hasNewLeader) _tries = 0;
                RetryMarkers();
                break;
            case TransactionInput.CheckTimeouts check: CheckTimeouts(check.ExpiryTime ?? _now); break;
            case TransactionInput.Verify(var to, var producer, var partitions): Reply(to, Verify(producer, partitions)); break;
            case TransactionInput.StopWaiting: RefuseWaiting(ErrorCode.ConcurrentTransactions); break;
            default: HandleOrWait(input); break;
        }
        while (!IsBusy && _waiting.TryDequeue(out var next)) Handle(next);
        return TakeEffects();
    }

    private void HandleOrWait(TransactionInput request)
    {
        if (!IsBusy) Handle(request);
        else Wait(request);
    }

    private void Wait(TransactionInput request)
    {
        if (_waiting.Count == 0) _effects.Add(new TransactionEffect.BeginWait());
        _waiting.Enqueue(request);
    }

    private void RefuseWaiting(ErrorCode error)
    {
        while (_waiting.TryDequeue(out var waiting)) Reply(ReplyToOf(waiting), error);
    }

    private void Handle(TransactionInput request)
    {
        switch (request)
        {
            case TransactionInput.Init init: Init(init); break;
            case TransactionInput.Add add: Add(add); break;
            case TransactionInput.End end: End(end); break;
            default: throw new InvalidOperationException($"Unexpected request type {request.GetType().Name}.");
        }
    }

    public static Ticket ReplyToOf(TransactionInput request) => request switch
    {
        TransactionInput.Init init => init.ReplyTo,
        TransactionInput.Add add => add.ReplyTo,
        TransactionInput.End end => end.ReplyTo,
        _ => throw new InvalidOperationException($"Unexpected request type {request.GetType().Name}."),
    };

    private void Init(TransactionInput.Init init)
    {
        if (init.Timeout <= TimeSpan.Zero || init.Timeout > settings.MaxTimeout)
            Reply(init.ReplyTo, ErrorCode.InvalidTransactionTimeout);
        else if (State is not { } state) Begin(init, new(init.NewProducerId, 0), lastEpoch: -1);
        else if (init.Known is not { } known) TakeOver(init, state);
        else if (known == state.Producer) TakeOver(init, state);
        // The producer has not received the answer to its last request.
        else if (known.Epoch == state.LastEpoch && known.Id == (state.Producer.Epoch == 0 ? state.PreviousProducerId : state.Producer.Id))
            Reply(init.ReplyTo, ErrorCode.None, state.Producer);
        else Reply(init.ReplyTo, ErrorCode.ProducerFenced);
    }

    private void TakeOver(TransactionInput.Init init, TransactionState state)
    {
        if (state.Status is TransactionStatus.Ongoing)
        {
            Abort(state, isReplaced: init.Known is null);
            Wait(state.Producer.IsExhausted ? init with { Known = null } : init); // An exhausted producer gets another id.
            return;
        }
        var next = state.Producer.IsExhausted ? new ProducerIdentity(init.NewProducerId, 0) : state.Producer.Next();
        Begin(init, next, lastEpoch: init.Known?.Epoch ?? -1);
    }

    private void Begin(TransactionInput.Init init, ProducerIdentity producer, short lastEpoch)
    {
        var next = new TransactionState(producer, init.Timeout, TransactionStatus.Empty, [], _now)
        {
            PreviousProducerId = State?.Producer.Id is { } id && id != producer.Id ? id : State?.PreviousProducerId ?? -1,
            LastEpoch = lastEpoch,
        };
        Append(next, error => Reply(init.ReplyTo, error, producer));
    }

    private void Add(TransactionInput.Add add)
    {
        var error = Check(add.Producer);
        var isOpen = State?.Status is TransactionStatus.Ongoing;
        if (error != ErrorCode.None || (isOpen && add.Partitions.All(State!.Partitions.Contains)))
        {
            Reply(add.ReplyTo, error);
            return;
        }
        var next = State! with
        {
            Status = TransactionStatus.Ongoing,
            Partitions = (isOpen ? State.Partitions : []).Union(add.Partitions),
            StartedAt = isOpen ? State.StartedAt : _now,
            UpdatedAt = _now,
            ClientVersion = add.ClientVersion,
        };
        Append(next, appended => Reply(add.ReplyTo, appended));
    }

    private ErrorCode Verify(ProducerIdentity producer, ImmutableArray<TopicPartition> partitions)
    {
        var error = Check(producer);
        if (error != ErrorCode.None) return error;
        var isOpen = State!.Status is TransactionStatus.Ongoing && _append?.Next is null or { Status: TransactionStatus.Ongoing };
        return isOpen && partitions.All(State.Partitions.Contains) ? ErrorCode.None : ErrorCode.TransactionAbortable;
    }

    private ErrorCode Check(ProducerIdentity producer) =>
        State?.Producer.Id != producer.Id ? ErrorCode.InvalidProducerIdMapping
        : State.Producer != producer ? ErrorCode.ProducerFenced
        : ErrorCode.None;

    private void End(TransactionInput.End end)
    {
        var hasEpochs = end.ClientVersion >= FirstVersionWithEpochs;
        if (hasEpochs && IsRepeated(end.Producer))
        {
            Reply(end.ReplyTo, HasEnded(end.Commits) ? ErrorCode.None : ErrorCode.InvalidTxnState, State!.Producer);
            return;
        }
        var error = Check(end.Producer);
        if (error != ErrorCode.None) Reply(end.ReplyTo, error);
        else if (State!.Status is TransactionStatus.Ongoing || (hasEpochs && !end.Commits)) Prepare(end, hasEpochs);
        else Reply(end.ReplyTo, !hasEpochs && HasEnded(end.Commits) ? ErrorCode.None : ErrorCode.InvalidTxnState);
    }

    /// <summary>True if the producer repeats EndTxn, because it has not received the answer with its next epoch.</summary>
    private bool IsRepeated(ProducerIdentity producer) =>
        State is { Status: TransactionStatus.CompleteCommit or TransactionStatus.CompleteAbort } state
        && (producer.IsExhausted
            ? state.Producer.Epoch == 0 && producer.Id == state.PreviousProducerId
            : state.Producer == producer.Next());

    private bool HasEnded(bool byCommit) =>
        State?.Status == (byCommit ? TransactionStatus.CompleteCommit : TransactionStatus.CompleteAbort);

    private void Prepare(TransactionInput.End end, bool hasEpochs)
    {
        var next = State! with
        {
            Status = end.Commits ? TransactionStatus.PrepareCommit : TransactionStatus.PrepareAbort,
            Producer = hasEpochs ? end.Producer.Next() : end.Producer,
            NextProducerId = hasEpochs && end.Producer.IsExhausted ? end.NewProducerId : -1,
            LastEpoch = hasEpochs ? end.Producer.Epoch : State.LastEpoch,
            StartedAt = State.Status is TransactionStatus.Ongoing ? State.StartedAt : _now,
            UpdatedAt = _now,
            ClientVersion = end.ClientVersion,
        };
        Append(next, error =>
        {
            Reply(end.ReplyTo, error, ProducerAfter(next));
            if (error == ErrorCode.None) BeginMarkers();
        });
    }

    /// <summary>Aborts the transaction of a producer that is replaced or too slow. The next epoch fences that producer.</summary>
    /// <param name="isReplaced">True if another producer takes over. Otherwise the same producer may ask for the next epoch and continue,
    /// unless its epochs are exhausted: then the next epoch is not for clients.</param>
    private void Abort(TransactionState state, bool isReplaced) => Append(
        state with
        {
            Status = TransactionStatus.PrepareAbort,
            Producer = state.Producer.Next(),
            LastEpoch = isReplaced || state.Producer.IsExhausted ? (short)-1 : state.Producer.Epoch,
            UpdatedAt = _now,
        },
        error =>
        {
            if (error == ErrorCode.None) BeginMarkers();
            else RefuseWaiting(error); // Otherwise the waiting request of the new producer would retry the abort without end.
        });

    private void BeginMarkers()
    {
        _unmarked = State!.Partitions;
        _tries = 0;
        RetryMarkers();
    }

    private void RetryMarkers()
    {
        if (_append is not null || State is not { IsEnding: true } state) return;
        _tries++;
        if (_unmarked.IsEmpty)
        {
            Complete(state);
            return;
        }
        _attempt++;
        var commits = state.Status is TransactionStatus.PrepareCommit;
        _effects.Add(new TransactionEffect.WriteMarkers(
            state.Producer, commits, [.. _unmarked], _attempt, EndsEpoch: commits && state.ClientVersion >= FirstVersionWithEpochs));
        RetryAfter(RetryUnanswered);
    }

    /// <param name="first">The delay after the first try. It doubles with each further try.</param>
    private void RetryAfter(TimeSpan first)
    {
        var delay = first * Math.Pow(2, Math.Min(_tries - 1, 10));
        _effects.Add(new TransactionEffect.RetryAfter(delay < LongestRetry ? delay : LongestRetry));
    }

    private void MarkersWritten(TransactionInput.MarkersWritten written)
    {
        if (written.Attempt != _attempt || State is not { IsEnding: true } || _unmarked.IsEmpty) return;
        _unmarked = _unmarked.Except(written.Partitions);
        if (_unmarked.IsEmpty) RetryMarkers();
        else if (written.HasRefused) RetryAfter(RetryRefused);
    }

    private void Complete(TransactionState state)
    {
        var next = state with
        {
            Status = state.Status is TransactionStatus.PrepareCommit ? TransactionStatus.CompleteCommit : TransactionStatus.CompleteAbort,
            Producer = ProducerAfter(state),
            PreviousProducerId = state.NextProducerId >= 0 ? state.Producer.Id : state.PreviousProducerId,
            NextProducerId = -1,
            Partitions = [],
            UpdatedAt = _now,
        };
        Append(next, error =>
        {
            if (error != ErrorCode.None) RetryAfter(RetryRefused);
        });
    }

    private static ProducerIdentity ProducerAfter(TransactionState ending) =>
        ending.NextProducerId >= 0 ? new(ending.NextProducerId, 0) : ending.Producer;

    private void CheckTimeouts(DateTimeOffset expiryTime)
    {
        if (IsBusy || State is not { } state) return;
        if (state.Status is TransactionStatus.Ongoing)
        {
            if (_now - state.StartedAt > state.Timeout) Abort(state, isReplaced: false);
        }
        else if (expiryTime - state.UpdatedAt > settings.Expiration) Append(null, static _ => { });
    }

    private void Append(TransactionState? next, Action<ErrorCode> then)
    {
        Invariant.Holds(_append is null);
        _append = (next, then);
        _effects.Add(new TransactionEffect.Append(next));
    }

    private void Appended(ErrorCode error)
    {
        var (next, then) = _append!.Value;
        _append = null;
        if (error == ErrorCode.None) State = next;
        then(CoordinatorErrors.Of(error));
    }

    private void Reply(Ticket to, ErrorCode error, ProducerIdentity? producer = null) => _effects.Add(
        new TransactionEffect.Reply(to, new(error, error == ErrorCode.None && producer is { } known ? known : ProducerIdentity.None)));

    private ImmutableArray<TransactionEffect> TakeEffects()
    {
        ImmutableArray<TransactionEffect> effects = [.. _effects];
        _effects.Clear();
        return effects;
    }
}

/// <param name="MaxTimeout">The value of <c>transaction.max.timeout.ms</c>.</param>
/// <param name="Expiration">The time after which an unused id is removed (<c>transactional.id.expiration.ms</c>).</param>
internal sealed record TransactionSettings(TimeSpan MaxTimeout, TimeSpan Expiration);
