using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Quotas;
using ActorBroker.Core.Transactions;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Persistence;
using static ActorBroker.Transactions.TransactionMessages;

namespace ActorBroker.Transactions;

/// <summary>
/// Coordinates the transactions of one partition of <c>__transaction_state</c> while this broker leads it. It runs a
/// <see cref="TransactionalProducer"/> for each transactional ID, stores their states, and has the partitions' leaders write the markers.
/// </summary>
internal sealed class TransactionCoordinator(Leadership leadership, TransactionsEnvironment environment) : PersistentCoordinator(
    new(leadership, environment.Appender, environment.AppendTimeout, environment.Log, new(Decode, environment.LoadBufferBytes)))
{
    /// <summary>How long a request waits for the end of another request or of a transaction, which usually takes milliseconds.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    /// <summary>Ends a hold whose backup has failed. A hold usually takes milliseconds.</summary>
    private static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, TransactionalProducer> _producers = [];
    private readonly Dictionary<Ticket, Action<TransactionReply>> _callers = [];
    private readonly Dictionary<string, TransactionState> _recovered = [];
    private readonly StateAccount _memory = environment.Memory.Open();
    private long _lastTicket;

    /// <summary>Null unless a backup holds the commits.</summary>
    private CommitGate? _gate;

    /// <summary>The backup, while it waits for the commits in progress. Otherwise null.</summary>
    private IActorRef? _holder;

    /// <summary>The parent asks to look for transactions that are open for too long.</summary>
    public sealed record CheckTimeouts
    {
        public static readonly CheckTimeouts Instance = new();
    }

    /// <summary>The parent reports new metadata.</summary>
    public sealed record MetadataChanged(MetadataImage Before, MetadataImage After);

    /// <summary>The actor sends this message to itself. It is also the key of its timer.</summary>
    private sealed record RetryMarkers(string TransactionalId);

    /// <inheritdoc cref="RetryMarkers"/>
    private sealed record StopWaiting(string TransactionalId);

    /// <inheritdoc cref="RetryMarkers"/>
    private sealed record EndHold;

    /// <summary>The event of a record. A tombstone has no state.</summary>
    private sealed record StateStored(string TransactionalId, TransactionState? State);

    public static Props Props(Leadership leadership, TransactionsEnvironment environment) =>
        Dispatched(Akka.Actor.Props.Create(() => new TransactionCoordinator(leadership, environment)));

    protected override void PostStop()
    {
        foreach (var reply in _callers.Values) reply(new(ErrorCode.NotCoordinator, ProducerIdentity.None));
        _memory.Dispose();
    }

    protected override void Recover(object message)
    {
        switch (message)
        {
            case StateStored(var id, { } state): _recovered[id] = state; break;
            case StateStored(var id, null): _recovered.Remove(id); break;
            case RecoveryCompleted:
                foreach (var (id, stored) in _recovered)
                {
                    (_producers[id], var effects) = TransactionalProducer.Restore(stored, environment.Settings, Now);
                    _memory.Add(_producers[id].SizeOf(id));
                    Run(id, effects);
                }
                _recovered.Clear();
                break;
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case TransactionCall call: Step(call.TransactionalId, call.InputFor(NewTicket(call.Complete))); break;
            case TransactionsQuery query: query.Read(_producers); break;
            case VerifyPartition verify: Verify(verify); break;
            case MarkersWritten(var request, var partitions, var hasRefused):
                Step(request.TransactionalId, new TransactionInput.MarkersWritten(request.Attempt, partitions, hasRefused));
                break;
            case MetadataChanged change: RetryAtNewLeaders(change); break;
            case RetryMarkers(var id): Step(id, new TransactionInput.Retry()); break;
            case StopWaiting(var id): Step(id, new TransactionInput.StopWaiting()); break;
            case HoldCommits hold: Hold(hold); break;
            case EndHold: OpenGate(); break;
            case CheckTimeouts:
                var check = new TransactionInput.CheckTimeouts(environment.Metadata.Clock.ExpiryTime(Now));
                foreach (var id in _producers.Keys.ToList()) Step(id, check);
                break;
        }
    }

    private static StateStored? Decode(in RecordView record, in RecordBatchHeader batch, bool isCommitted) =>
        TransactionCodec.ReadKey(record.Key) is { } id ? new(id, record.HasValue ? TransactionCodec.ReadValue(record.Value) : null) : null;

    private void Verify(VerifyPartition verify)
    {
        if (verify.Adds && environment.Metadata.Current.Partition(verify.Partition) is null)
        {
            // The topic is new, and its leader knows it before this broker. Its marker would be omitted, as for a deleted topic.
            verify.Refuse(ErrorCode.CoordinatorNotAvailable, Sender);
            return;
        }
        var leader = Sender;
        var ticket = NewTicket(reply => leader.Tell(new PartitionVerified(reply.Error)));
        Step(verify.TransactionalId, verify.Adds
            ? new TransactionInput.Add(ticket, verify.Producer, [verify.Partition], ClientVersion: 2)
            : new TransactionInput.Verify(ticket, verify.Producer, [verify.Partition]));
    }

    private void Hold(HoldCommits hold)
    {
        if (hold.Releases)
        {
            var isOwn = _gate?.Id == hold.Id;
            Sender.Tell(new CommitsHeld(isOwn && _gate!.IsDrained));
            if (isOwn) OpenGate();
        }
        else if (_gate is not null || hold.Epoch != Leadership.Epoch) hold.Refuse(ErrorCode.NotCoordinator, Sender);
        else
        {
            _gate = new(hold.Id, _producers.Where(each => each.Value.IsBusy).Select(each => each.Key));
            _holder = Sender;
            Timers.StartSingleTimer(new EndHold(), new EndHold(), LongestHold);
            ReportDrained();
        }
    }

    private void ReportDrained()
    {
        if (_gate is not { IsDrained: true }) return;
        _holder?.Tell(new CommitsHeld(true));
        _holder = null;
    }

    private void OpenGate()
    {
        var deferred = _gate?.Deferred ?? [];
        _gate = null;
        _holder = null;
        Timers.Cancel(new EndHold());
        foreach (var (id, input) in deferred) Step(id, input);
    }

    /// <summary>Retries markers at once at a new leader, because the next regular attempt may be 20 seconds away.</summary>
    private void RetryAtNewLeaders(MetadataChanged change)
    {
        foreach (var (id, _) in _producers.Where(
            each => each.Value is { State.IsEnding: true } && each.Value.PendingPartitions.Any(HasNewLeader)).ToList())
            Step(id, new TransactionInput.Retry(HasNewLeader: true));

        bool HasNewLeader(TopicPartition partition) =>
            change.Before.Partition(partition)?.LeaderEpoch != change.After.Partition(partition)?.LeaderEpoch;
    }

    private Ticket NewTicket(Action<TransactionReply> reply)
    {
        var ticket = new Ticket(++_lastTicket);
        _callers.Add(ticket, reply);
        return ticket;
    }

    private DateTimeOffset Now => environment.Metadata.Clock.Timestamp(environment.Time.GetUtcNow());

    private void Step(string id, TransactionInput input)
    {
        if (_gate?.TryDefer(id, input) is true) return;
        if (!_producers.TryGetValue(id, out var producer)) _producers.Add(id, producer = new TransactionalProducer(environment.Settings));
        var bytesBefore = producer.SizeOf(id);
        var effects = _memory.Admits(producer.GrowthOf(id, input), isNew: producer.IsUnused)
            ? producer.Step(input, Now)
            : [new TransactionEffect.Reply(TransactionalProducer.ReplyToOf(input), new(ErrorCode.PolicyViolation, ProducerIdentity.None))];
        _memory.Add(producer.SizeOf(id) - bytesBefore);
        Run(id, effects);
        if (producer.IsUnused) _producers.Remove(id);
        if (_gate is null || producer.IsBusy) return;
        _gate.BecameIdle(id);
        ReportDrained();
    }

    private void Run(string id, ImmutableArray<TransactionEffect> effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case TransactionEffect.Reply(var to, var message):
                    if (_callers.Remove(to, out var reply)) reply(message);
                    break;
                case TransactionEffect.Append(var state): Store(id, state); break;
                case TransactionEffect.WriteMarkers markers: Write(id, markers); break;
                case TransactionEffect.RetryAfter(var delay):
                    Timers.StartSingleTimer(new RetryMarkers(id), new RetryMarkers(id), delay);
                    break;
                case TransactionEffect.BeginWait:
                    Timers.StartSingleTimer(new StopWaiting(id), new StopWaiting(id), LongestWait);
                    break;
            }
        }
    }

    /// <param name="state">The state, or null for a tombstone.</param>
    private void Store(string id, TransactionState? state)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(
            Now.ToUnixTimeMilliseconds(), TransactionCodec.WriteKey(id),
            state is null ? OptionalBytes.Null : TransactionCodec.WriteValue(state));
        Persist(builder, error => Step(id, new TransactionInput.Appended(error)));
    }

    /// <summary>Sends each leader its partitions. A partition without a leader gets its marker when it has a leader again.</summary>
    private void Write(string id, TransactionEffect.WriteMarkers markers)
    {
        var request = new MarkerRequest(id, Leadership.Epoch, markers.Attempt);
        var metadata = environment.Metadata.Current;
        var partitions = markers.Partitions.Select(partition => (Partition: partition, Image: metadata.Partition(partition))).ToList();
        ImmutableArray<TopicPartition> deleted = [.. partitions.Where(each => each.Image is null).Select(each => each.Partition)];
        if (!deleted.IsEmpty) Self.Tell(new MarkersWritten(request, deleted, HasRefused: false));
        foreach (var ofLeader in partitions.Where(each => each.Image is { Leader.IsNone: false }).GroupBy(each => each.Image!.Leader))
            environment.BrokerAt(ofLeader.Key)?.Tell(
                new WriteMarkers(
                    request, markers.Producer, markers.Commits,
                    [.. ofLeader.Select(each => new MarkedPartition(each.Partition, each.Image!.LeaderEpoch))], markers.EndsEpoch),
                Self);
    }
}
