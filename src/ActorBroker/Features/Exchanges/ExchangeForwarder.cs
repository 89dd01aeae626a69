using ActorBroker.Appending;
using ActorBroker.Core;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Queues;
using ActorBroker.Reading;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Exchanges.PositionMessages;

namespace ActorBroker.Exchanges;

/// <summary>Copies the records of one partition of an exchange to the bound targets, while this broker leads it in one leader
/// epoch.</summary>
/// <remarks>
/// <code>
/// InitProducer → ReadPosition → AddPosition → EndTransaction → read the log → temporary queues → topics → AddPosition → ...
/// </code>
/// The records and the position in the exchange are committed in one transaction, so consumers with read_committed get each record once.
/// The targets of <see cref="ExchangeRound.ForPublisher"/> answer before the position advances, so they get each record at least
/// once. After a failure that does not pass within
/// <see cref="Patience"/> the forwarder stops, and its runner starts another one. That one takes over the transactional id before it reads
/// the position, so neither this forwarder nor an earlier leader can commit any more.
/// </remarks>
internal sealed class ExchangeForwarder : ReceiveActor, IWithTimers
{
    private const int ReadBytes = 2 << 20;

    /// <summary>Temporary queues have ever new names, so <see cref="_refusing"/> needs a limit.</summary>
    private const int MaxRefusing = 10_000;

    /// <summary>The time limit of each step. After it, the next forwarder repeats the transaction with the newest bindings.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The position is committed again after this time without records, because a group's offsets expire.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromHours(1);

    private readonly TopicPartition _source;
    private readonly ExchangesEnvironment _environment;
    private readonly string _group;
    private readonly string _transactionalId;
    private readonly PositionRoute _route;
    private readonly LogReader _reader;
    private readonly RecordWriter _writer;
    private readonly RecordRoutes _routes;
    private readonly KnownRules _rules;
    private QueuePublisher? _publisher;

    /// <summary>The topics whose first refusal was logged. Their further refusals are only counted.</summary>
    private readonly HashSet<string> _refusing = new(StringComparer.Ordinal);
    private ProducerIdentity _producer = ProducerIdentity.None;

    /// <summary>The offset after the records of the open transaction, or after the committed records if no transaction is open.</summary>
    private Offset _position;

    /// <summary>The request that a coordinator has not answered yet, and the broker to which it was sent.</summary>
    private (IRequest Request, BrokerId Broker)? _call;

    /// <summary>The records of the open transaction, or null if there is no transaction or it has only the position.</summary>
    private ExchangeRound? _round;
    private bool _isInTransaction;
    private long _refused;
    private uint _turn;

    /// <summary>Why the current step has not ended yet.</summary>
    private string _problem = "";

    private enum Tick
    {
        Retry,
        Watch,
        Deadline,
        Idle,
    }

    public static Props Props(Leadership partition, ExchangesEnvironment environment) =>
        Akka.Actor.Props.Create(() => new ExchangeForwarder(partition, environment)).WithDispatcher(ReplicaDispatchers.Log);

    public ExchangeForwarder(Leadership partition, ExchangesEnvironment environment)
    {
        (_source, _environment, _turn) = (partition.Log.Partition, environment, (uint)partition.Log.Partition.Partition);
        _group = GroupOf(_source.Topic);
        _transactionalId = $"{_group}-{_source.Partition}";
        _route = new(environment.Self, environment.Replicas, environment.CallsAt, _group, _transactionalId);
        _reader = new(partition, Self, environment.Log) { MaxBytes = ReadBytes, OnlyCommitted = true };
        _writer = new(environment.Appender, Self, environment.Time, Patience, (topic, record, why) => Refused(topic, record.Offset, why));
        (_routes, _rules) = (new(_source.Topic), new(environment.Self, environment.Replicas.Metadata, environment.Settings));
        Receive<Answer>(Answered, _ => _call is not null);
        Receive<LogReader.Request>(request =>
        {
            if (_reader.IsReady(request)) Route();
        });
        Receive<ISignal>(signal =>
        {
            _publisher!.Receive(signal);
            _publisher.Flush();
        });
        Receive<RecordWriter.Append>(Written);
        Receive<Tick>(Ticked);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private MetadataImage Image => _environment.Replicas.Metadata.Current;

    /// <summary>The group whose offsets are the positions of all partitions of an exchange.</summary>
    public static string GroupOf(string exchange) => $"exchange-{exchange}";

    protected override void PreStart() => Call(new InitProducer(_transactionalId));

    protected override void PostStop()
    {
        _reader.Dispose();
        _publisher?.Dispose();
        // If the exchange is gone, no other forwarder ends the transaction, and consumers of the bound topics would wait for its timeout.
        if (_isInTransaction) _route.Send(new EndTransaction(_transactionalId, _producer, Commits: false), ActorRefs.NoSender);
    }

    private void Ticked(Tick tick)
    {
        switch (tick)
        {
            case Tick.Deadline: GiveUp(_problem); break;
            case Tick.Idle: AddPosition(); break;
            case Tick.Watch when _call is var (request, broker) && _route.CoordinatorOf(request) != broker:
                // The previous coordinator may never answer, and its late answer must not count for another request.
                GiveUp("its coordinator has moved");
                break;
            case Tick.Retry when _call is var (request, _): Send(request); break;
            case Tick.Retry when _round is not null && !_isInTransaction: Deliver(); break;
            case Tick.Retry when _writer.IsDone: _reader.Read(_position, waits: true); break;
            case Tick.Retry: _writer.Retry(); break;
        }
    }

    private void Call(IRequest request)
    {
        Await($"its coordinator does not answer {request.GetType().Name}");
        Send(request);
    }

    private void Send(IRequest request)
    {
        // Without the lease another broker may lead already, and InitProducer would fence its forwarder.
        var broker = _environment.Replicas.Lease.IsHeld ? _route.Send(request, Self) : BrokerId.None;
        _call = (request, broker);
        if (broker.IsNone) RetryLater("its coordinator is not reachable");
        else if (broker != _environment.Self) Timers.StartPeriodicTimer(Tick.Watch, Tick.Watch, RetryDelay);
    }

    private void Answered(Answer answer)
    {
        var request = _call!.Value.Request;
        Timers.Cancel(Tick.Watch);
        if (answer.Error is not ErrorCode.None)
        {
            var problem = $"its coordinator answers {request.GetType().Name} with {answer.Error}";
            if (PositionRoute.IsTemporary(answer.Error)) RetryLater(problem);
            else GiveUp(problem);
            return;
        }
        _call = null;
        switch (request)
        {
            case InitProducer:
                _producer = answer.Producer;
                Call(new ReadPosition(_group, _source));
                break;
            case ReadPosition:
                _position = Offset.Max(answer.Position, Offset.Zero);
                Log.Begins(_environment.Log, _source, _position);
                // Until the group has a position, retention.consumed does not wait for the exchange.
                if (answer.Position.IsNone) AddPosition();
                else ReadNext();
                break;
            case PositionMessages.AddPosition: Call(new EndTransaction(_transactionalId, _producer, Commits: true)); break;
            case EndTransaction:
                if (_round is { } round) _environment.Counts.Of(_source.Topic).Add(round.Routed - _refused, round.Unrouted, _refused);
                (_producer, _isInTransaction, _round, _refused) = (answer.Producer, false, null, 0);
                ReadNext();
                break;
        }
    }

    private void ReadNext()
    {
        Timers.CancelAll();
        Timers.StartSingleTimer(Tick.Idle, Tick.Idle, IdleInterval);
        _reader.Read(_position, waits: true);
    }

    private void Route()
    {
        var (read, image) = (_reader.Answer, Image);
        if (image.Routes.OfInbox(_source.Topic) is null)
        {
            Context.Stop(Self); // The topic is no longer an exchange. If it becomes an exchange again, the runner starts another forwarder.
            return;
        }
        if (read.Error is ErrorCode.OffsetOutOfRange) _position = read.LogStart; // The group's offset belongs to another log.
        if (read.Range is null && !_reader.IsAtEnd)
        {
            RetryLater($"its log answers {read.Error}");
            return;
        }
        _writer.Begin((_transactionalId, _producer));
        var round = new ExchangeRound(
            _source, image, _routes, _rules, _writer, _turn++, (offset, why) => Log.Unreadable(_environment.Log, offset, _source, why),
            Refused);
        _position = round.Route(_reader);
        if (round.Records == 0)
        {
            _reader.Read(_position, waits: true);
            return;
        }
        _round = round;
        Timers.CancelAll();
        Deliver();
    }

    /// <summary>No target gets the records while one of their partitions would refuse them. Each failed attempt would repeat them for
    /// readers of uncommitted records, and its transaction would hold up the readers of the healthy topics.</summary>
    private void Deliver()
    {
        foreach (var partition in _writer.Partitions)
        {
            if (Image.Partition(partition) is not { IsUnwritable: true } image) continue;
            if (!Timers.IsTimerActive(Tick.Deadline)) Await(_problem);
            RetryLater(image.Leader.IsNone ? $"{partition} has no leader" : $"{partition} has too few replicas in sync");
            return;
        }
        Timers.Cancel(Tick.Deadline);
        Publish();
    }

    /// <summary>This step has no deadline, because the publisher retries by itself, and a new forwarder would repeat the records.</summary>
    private void Publish()
    {
        if (_round!.ForPublisher.Count == 0)
        {
            Write();
            return;
        }
        _publisher ??= new(_environment.Queues, Self, Published);
        foreach (var (ticket, (target, record)) in _round.ForPublisher.Index()) _publisher.Publish([target], record, ticket);
        _publisher.Flush();
    }

    private void Published(long ticket, Verdict verdict)
    {
        var (target, record) = _round!.ForPublisher[(int)ticket];
        if (!verdict.IsOk) Refused(target.Name, record.Offset, verdict.Message ?? $"{verdict.Error}");
        if (_publisher!.IsIdle) Write();
    }

    private void Write()
    {
        _isInTransaction = true;
        Await("a bound topic does not answer");
        _writer.Send();
        if (_writer.IsDone) AddPosition();
    }

    private void Written(RecordWriter.Append append)
    {
        var outcome = _writer.Answered(append);
        if (outcome is RecordWriter.Outcome.Failed) GiveUp(append.Problem);
        else if (outcome is RecordWriter.Outcome.Retriable) RetryLater(append.Problem);
        else if (_writer.IsDone) AddPosition();
        else Await(_problem); // A slow topic may take as long as it makes progress.
    }

    private void AddPosition()
    {
        _reader.Dispose();
        Timers.CancelAll();
        _isInTransaction = true;
        Call(new AddPosition(_transactionalId, _producer, _group, _source, _position));
    }

    private void Refused(string target, Offset offset, string why)
    {
        _refused++;
        if (_refusing.Count == MaxRefusing) _refusing.Clear();
        if (_refusing.Add(target)) Log.Refused(_environment.Log, target, offset, _source, why);
    }

    private void Await(string problem)
    {
        _problem = problem;
        Timers.StartSingleTimer(Tick.Deadline, Tick.Deadline, Patience);
    }

    private void RetryLater(string problem)
    {
        _problem = problem;
        if (!Timers.IsTimerActive(Tick.Retry)) Timers.StartSingleTimer(Tick.Retry, Tick.Retry, RetryDelay);
    }

    private void GiveUp(string problem)
    {
        Log.Waits(_environment.Log, _source, problem);
        Context.Stop(Self);
    }
}
