using ActorBroker.Core;
using ActorBroker.Core.Sinks;
using ActorBroker.Exchanges;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Exchanges.PositionMessages;

namespace ActorBroker.Sinks;

/// <summary>Stores the position of its parent, a <see cref="PartitionSink"/>, as the committed offset of the sink's group.</summary>
/// <remarks>
/// <code>
/// InitProducer → ReadNotedPosition → (Store or a timer) → ReadNotedPosition → AddNotedPosition → EndTransaction → ...
/// </code>
/// Each commit is a transaction, and this actor takes over the transactional id first, so an earlier leader can commit no more. The actor
/// reads the offset before each commit and from time to time, because an operator may have moved it. Then it stops, as it does after a
/// failure, and the runner starts the sink again at the committed offset.
/// </remarks>
internal sealed class SinkPosition : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10), RetryDelay = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>The position is committed again after this many checks, an hour, because a group's offsets expire.</summary>
    private const int ChecksPerRenewal = 720;

    private readonly Sink _sink;
    private readonly TopicId _topic;
    private readonly TopicPartition _source;
    private readonly SinkMetrics.Counts _counts;
    private readonly SinksEnvironment _environment;
    private readonly string _transactionalId;
    private readonly PositionRoute _route;
    private ProducerIdentity _producer = ProducerIdentity.None;

    /// <summary>The request that a coordinator has not answered yet, and the broker to which it was sent.</summary>
    private (IRequest Request, BrokerId Broker)? _call;

    /// <summary>The committed position, which is null until it was read, and the position of the open transaction.</summary>
    private Store? _committed, _committing;

    /// <summary>The request of the parent that has no answer yet.</summary>
    private Store? _wanted;
    private int _checks;
    private string _problem = "";

    /// <summary>The actor sends this message once, with the offset of the group, which is none for a new sink.</summary>
    public sealed record Loaded(Offset Position, SinkNote Note);

    /// <summary>Commits an offset. The answer is <see cref="Stored"/>, and the parent sends the next request only after it.</summary>
    public sealed record Store(Offset Position, string Note);

    public sealed record Stored;

    private enum Tick
    {
        Retry,
        Watch,
        Deadline,
        Check,
    }

    public static Props Props(Sink sink, TopicId topic, TopicPartition source, SinkMetrics.Counts counts, SinksEnvironment environment) =>
        Akka.Actor.Props.Create(() => new SinkPosition(sink, topic, source, counts, environment));

    public SinkPosition(Sink sink, TopicId topic, TopicPartition source, SinkMetrics.Counts counts, SinksEnvironment environment)
    {
        (_sink, _topic, _source, _counts, _environment) = (sink, topic, source, counts, environment);
        _transactionalId = $"__{sink.Group}-{source.Partition}";
        _route = new(environment.Self, environment.Replicas, environment.CallsAt, sink.Group, _transactionalId);
        Receive<Store>(store =>
        {
            _wanted = store;
            if (_call is null) Read();
        });
        Receive<NotedPosition>(Found, _ => _call is not null);
        Receive<Answer>(Answered, _ => _call is not null);
        Receive<Tick>(Ticked);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => Call(new InitProducer(_transactionalId));

    protected override void PostStop()
    {
        // If the sink was deleted, no other actor ends the transaction before its timeout.
        if (_committing is not null) _route.Send(new EndTransaction(_transactionalId, _producer, Commits: false), ActorRefs.NoSender);
    }

    private void Ticked(Tick tick)
    {
        switch (tick)
        {
            case Tick.Deadline: GiveUp(_problem); break;
            case Tick.Retry when _call is var (request, _): Send(request); break;
            case Tick.Watch when _call is var (request, broker) && _route.CoordinatorOf(request) != broker:
                // The previous coordinator may never answer, and its late answer must not count for another request.
                GiveUp("its coordinator has moved");
                break;
            case Tick.Check:
                _checks++;
                Read();
                break;
        }
    }

    private void Read() => Call(new ReadNotedPosition(_sink.Group, _source));

    private void Call(IRequest request)
    {
        Timers.CancelAll();
        Timers.StartSingleTimer(Tick.Deadline, Tick.Deadline, Patience);
        _problem = $"its coordinator does not answer {request.GetType().Name}";
        Send(request);
    }

    private void Send(IRequest request)
    {
        // Without the lease another broker may lead already, and InitProducer would fence its sink.
        var broker = _environment.Replicas.Lease.IsHeld ? _route.Send(request, Self) : BrokerId.None;
        _call = (request, broker);
        if (broker.IsNone) RetryLater("its coordinator is not reachable");
        else if (broker != _environment.Self) Timers.StartPeriodicTimer(Tick.Watch, Tick.Watch, RetryDelay);
    }

    private void Answered(Answer answer)
    {
        var request = _call!.Value.Request;
        if (answer.Error is not ErrorCode.None)
        {
            var problem = $"its coordinator answers {request.GetType().Name} with {answer.Error}";
            if (answer.Error is ErrorCode.NonEmptyGroup) RetryLater(SinkNote.SharedGroup(_sink.Group));
            else if (PositionRoute.IsTemporary(answer.Error)) RetryLater(problem);
            else GiveUp(problem);
            return;
        }
        switch (request)
        {
            case InitProducer:
                _producer = answer.Producer;
                Read();
                break;
            case AddNotedPosition: Call(new EndTransaction(_transactionalId, _producer, Commits: true)); break;
            case EndTransaction:
                (_producer, _committed, _committing, _checks) = (answer.Producer, _committing, null, 0);
                Finish();
                break;
        }
    }

    private void Found(NotedPosition found)
    {
        if (SinkNote.Read(found.Note) is { Topic: { IsNone: false } topic } && topic != _topic) found = new(Offset.None, "");
        var stored = new Store(found.Position, found.Note);
        if (_committed is null)
        {
            _committed = stored;
            Context.Parent.Tell(new Loaded(found.Position, SinkNote.Read(found.Note) ?? SinkNote.None));
        }
        // A deleted offset is committed again, because starting at the oldest record would repeat the whole topic.
        if (!found.Position.IsNone && found.Position != _committed.Position)
        {
            Log.Moved(_environment.Log, _sink.Name, _source, found.Position);
            Context.Stop(Self);
            return;
        }
        var next = _wanted ?? _committed;
        if (next.Position.IsNone || (next == stored && _checks < ChecksPerRenewal))
        {
            _committed = next;
            Finish();
            return;
        }
        _committing = next;
        Call(new AddNotedPosition(new(_transactionalId, _producer, _sink.Group, _source, next.Position), next.Note));
    }

    private void Finish()
    {
        if (_wanted is not null && _wanted != _committed)
        {
            Read();
            return;
        }
        if (_wanted is not null) Context.Parent.Tell(new Stored());
        (_call, _wanted) = (null, null);
        Timers.CancelAll();
        Timers.StartSingleTimer(Tick.Check, Tick.Check, CheckInterval);
    }

    private void RetryLater(string problem)
    {
        _problem = problem;
        Timers.Cancel(Tick.Watch);
        Timers.StartSingleTimer(Tick.Retry, Tick.Retry, RetryDelay);
    }

    private void GiveUp(string problem)
    {
        Log.NoPosition(_environment.Log, _sink.Name, _source, problem);
        _counts.Add(SinkMetrics.Count.Failures, 1);
        Context.Stop(Self);
    }
}
