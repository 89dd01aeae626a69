using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Transactions;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using static ActorBroker.Transactions.TransactionMessages;

namespace ActorBroker.Transactions;

/// <summary>
/// Coordinates the transactions of one partition of <c>__transaction_state</c> while this broker leads it. It runs a
/// <see cref="TransactionalProducer"/> for each transactional id, stores their states, and has the partitions' leaders write the markers.
/// </summary>
internal sealed class TransactionCoordinator(int partition, TransactionsEnvironment environment)
    : PartitionCoordinator(partition, environment.LoadBufferBytes, environment.Log)
{
    /// <summary>How long a request waits for the end of another one or of a transaction, which mostly takes milliseconds.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, TransactionalProducer> _producers = [];
    private readonly Dictionary<Ticket, Action<TransactionReply>> _callers = [];
    private long _lastTicket;

    /// <summary>From the parent: look for transactions that are open for too long.</summary>
    public sealed record CheckTimeouts
    {
        public static readonly CheckTimeouts Instance = new();
    }

    /// <summary>From the parent.</summary>
    public sealed record MetadataChanged(MetadataImage Before, MetadataImage After);

    /// <summary>To the actor itself, also as the key of its timer.</summary>
    private sealed record RetryMarkers(string TransactionalId);

    /// <inheritdoc cref="RetryMarkers"/>
    private sealed record StopWaiting(string TransactionalId);

    /// <summary>To the actor itself: the log has stored or refused a state.</summary>
    private sealed record Stored(string TransactionalId, Leadership By, ErrorCode Error);

    public static Props Props(int partition, TransactionsEnvironment environment) =>
        Akka.Actor.Props.Create(() => new TransactionCoordinator(partition, environment));

    protected override void PostStop() => RefuseCallers();

    protected override ILoadedState NewState() => new LoadedTransactions();

    protected override void Loaded(ILoadedState state, long records)
    {
        foreach (var (id, stored) in ((LoadedTransactions)state).States)
        {
            var (producer, effects) = TransactionalProducer.Restore(stored, environment.Settings, Now);
            _producers.Add(id, producer);
            Run(id, effects);
        }
        if (records > 0) Log.Loaded(environment.Log, _producers.Count, records, Partition);
    }

    protected override void Clear()
    {
        _producers.Clear();
        RefuseCallers();
    }

    protected override void Refuse(ErrorCode why)
    {
        Receive<TransactionRequest>(request => request.Refuse(why));
        Receive<VerifyPartition>(_ => Sender.Tell(new PartitionVerified(why)));
    }

    protected override void Serve()
    {
        Receive<TransactionCall>(call => Step(call.TransactionalId, call.InputFor(NewTicket(call.Complete))));
        Receive<TransactionsQuery>(query => query.Read(_producers));
        Receive<VerifyPartition>(Verify);
        Receive<Stored>(
            stored => Step(stored.TransactionalId, new TransactionInput.Appended(stored.Error)),
            stored => ReferenceEquals(stored.By, Leadership));
        Receive<MarkersWritten>(
            written => Step(
                written.Request.TransactionalId, new TransactionInput.MarkersWritten(
                    written.Request.Attempt, written.Partitions, written.HasRefused)),
            written => written.Request.CoordinatorEpoch == Leadership!.Epoch);
        Receive<MetadataChanged>(RetryAtNewLeaders);
        Receive<RetryMarkers>(retry => Step(retry.TransactionalId, new TransactionInput.Retry()));
        Receive<StopWaiting>(stop => Step(stop.TransactionalId, new TransactionInput.StopWaiting()));
        Receive<CheckTimeouts>(_ =>
        {
            foreach (var id in _producers.Keys.ToList()) Step(id, new TransactionInput.CheckTimeouts());
        });
    }

    private void RefuseCallers()
    {
        foreach (var reply in _callers.Values) reply(new(ErrorCode.NotCoordinator, ProducerIdentity.None));
        _callers.Clear();
    }

    private void Verify(VerifyPartition verify)
    {
        if (verify.Adds && environment.Metadata.Current.Partition(verify.Partition) is null)
        {
            // The topic is new, and its leader knows it before this broker. Its marker would be omitted, as for a deleted topic.
            Sender.Tell(new PartitionVerified(ErrorCode.CoordinatorNotAvailable));
            return;
        }
        var leader = Sender;
        var ticket = NewTicket(reply => leader.Tell(new PartitionVerified(reply.Error)));
        Step(verify.TransactionalId, verify.Adds
            ? new TransactionInput.Add(ticket, verify.Producer, [verify.Partition], ClientVersion: 2)
            : new TransactionInput.Verify(ticket, verify.Producer, [verify.Partition]));
    }

    /// <summary>The next regular attempt may be 20 seconds away.</summary>
    private void RetryAtNewLeaders(MetadataChanged change)
    {
        foreach (var (id, _) in _producers.Where(each => each.Value is { State.IsEnding: true } && each.Value.PendingPartitions.Any(HasNewLeader)).ToList())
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

    private DateTimeOffset Now => environment.Time.GetUtcNow();

    private void Step(string id, TransactionInput input)
    {
        if (!_producers.TryGetValue(id, out var producer)) _producers.Add(id, producer = new TransactionalProducer(environment.Settings));
        Run(id, producer.Step(input, Now));
        if (producer.IsUnused) _producers.Remove(id);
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

    /// <param name="state">Null: a tombstone.</param>
    private void Store(string id, TransactionState? state)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(
            Now.ToUnixTimeMilliseconds(), TransactionCodec.WriteKey(id),
            state is null ? OptionalBytes.Null : TransactionCodec.WriteValue(state));
        var (self, leadership) = (Self, Leadership!);
        environment.Appender.Append(
            new CoordinatorAppend(
                leadership, builder.Build(), environment.AppendTimeout,
                error => self.Tell(new Stored(id, leadership, error), ActorRefs.NoSender)),
            leadership.Log);
    }

    /// <summary>Sends each leader its partitions. A partition without a leader gets its marker when it has one.</summary>
    private void Write(string id, TransactionEffect.WriteMarkers markers)
    {
        var (request, metadata) = (new MarkerRequest(id, Leadership!.Epoch, markers.Attempt), environment.Metadata.Current);
        var partitions = markers.Partitions.Select(partition => (Partition: partition, Image: metadata.Partition(partition))).ToList();
        ImmutableArray<TopicPartition> deleted = [.. partitions.Where(each => each.Image is null).Select(each => each.Partition)];
        if (!deleted.IsEmpty) Self.Tell(new MarkersWritten(request, deleted, HasRefused: false));
        foreach (var ofLeader in partitions.Where(each => each.Image is { Leader.IsNone: false }).GroupBy(each => each.Image!.Leader))
            environment.BrokerAt(ofLeader.Key)?.Tell(
                new WriteMarkers(
                    request, markers.Producer, markers.Commits,
                    [.. ofLeader.Select(each => new MarkedPartition(each.Partition, each.Image!.LeaderEpoch))]),
                Self);
    }
}
