using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol.Records;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Core.Queues.QueueMessage;

namespace ActorBroker.Queues;

/// <summary>What a <see cref="QueueClient"/> reports without a request.</summary>
internal interface IQueueEvents
{
    void Delivered(in QueueDelivery delivery, RecordCopy record);

    /// <summary>The consumer has ended, because its queue is deleted, or has got an exclusive consumer during a failover.</summary>
    void Cancelled(QueueLink link);

    /// <summary>A message has arrived at <see cref="QueueClient.ReplyAddress"/>.</summary>
    void Replied(RecordCopy record);
}

/// <summary>Consumes from queues on any broker, and follows them through failovers. One actor owns it: the actor passes each
/// <see cref="ISignal"/> to <see cref="Receive"/>, and calls <see cref="Flush"/> after each of its messages. Callbacks run only
/// within <see cref="Receive"/>.</summary>
internal sealed class QueueClient(LocalQueues queues, IActorRef owner, IQueueEvents events) : IDisposable
{
    public const string ReplyPrefix = ReplyOutlet.Prefix;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A client can leave while its queue has no leader. The next leader does not know its session.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);

    private readonly QueueRequests _requests = new(queues, owner);
    private readonly Alarm _heartbeat = new(queues.Parts.Environment.ClientTime, owner);
    private readonly Dictionary<long, QueueLink> _links = [];
    private readonly List<QueueLink> _changed = [];
    private long _lastSession;
    private Action? _closed;

    /// <summary>A consumer gets no further deliveries while this many bytes lack their <see cref="Sent"/>.</summary>
    public int WindowBytes { get; set; } = 256 << 10;

    /// <summary>A routing key of the default exchange that reaches this client without a queue. It can't be guessed.</summary>
    public string ReplyAddress => field ??= ReplyOutlet.KeyOf(_requests.Address);

    /// <param name="answered">Is called before the first delivery. After an error the link has ended.</param>
    public QueueLink Consume(QueueImage queue, int prefetch, bool isExclusive, int priority, Action<QueueAnswer> answered)
    {
        var operation = isExclusive ? QueueOperation.ConsumeExclusively : QueueOperation.Consume;
        var link = new QueueLink(queue, operation, priority) { Prefetch = prefetch };
        Attach(link, answer =>
        {
            link.IsWanted &= answer.Error is QueueError.None;
            answered(answer);
        });
        return link;
    }

    public void SetPrefetch(QueueLink link, int prefetch) => Changed(link).Prefetch = prefetch;

    /// <summary>Ends the deliveries at once. Those that the owner has stay valid.</summary>
    /// <param name="done">Is called when the queue has no such consumer any more, and is deleted if that was its last.</param>
    public void Cancel(QueueLink link, Action done)
    {
        link.IsWanted = false;
        Ask(link, id => new Request(id, QueueOperation.Cancel, link.Session), LeaveTimeout, (_, _) => done(), deletes: true);
    }

    /// <summary>Takes one message, if the queue has one. The owner waits for the answer before its next get.</summary>
    public void Get(QueueImage queue, Action<QueueAnswer, QueueDelivery?, RecordCopy?> answered)
    {
        var link = _links.Values.FirstOrDefault(link => link.Operation is QueueOperation.Get && link.Queue.Id == queue.Id)
            ?? new(queue, QueueOperation.Get);
        link.IsWanted = true;
        Attach(link, answer =>
        {
            (var got, link.Got, link.IsWanted) = (link.Got, null, false);
            answered(got is null ? answer : answer with { Error = QueueError.None }, got?.Delivery, got?.Record);
        });
    }

    public void Ask(QueueImage queue, QueueOperation operation, Action<QueueAnswer> answered)
    {
        Flush();
        _requests.Ask(
            () => QueuePlace.Of(queue, queues.Image), id => new Request(id, operation), RequestTimeout, (answer, _) => answered(answer),
            deletes: operation is >= QueueOperation.Delete and <= QueueOperation.DeleteIfUnusedAndEmpty);
    }

    /// <summary>The owner settles each delivery once. If its session has broken, the queue delivers the message again anyway.</summary>
    public void Settle(in QueueDelivery delivery, Settlement settlement) => Changed(delivery.Link).Settle(delivery, settlement);

    /// <summary>The owner no longer has the delivery's bytes in memory.</summary>
    public void Sent(in QueueDelivery delivery) => Changed(delivery.Link).Sent(delivery);

    /// <summary>Cancels all consumers, and returns the unsettled messages to their queues.</summary>
    /// <param name="done">Is called when the queues have stored the settlements, or do not answer.</param>
    public void Close(Action done)
    {
        _closed = done;
        var links = _links.Values.ToList();
        // A session ends in one step, so that the next consumer gets the returned messages before newer ones. Without a session, only a
        // cancellation shows an auto-delete queue that it had a consumer.
        var consumers = links.FindAll(link => link is { IsWanted: true, Place: null, Operation: not QueueOperation.Get });
        foreach (var link in links) link.IsWanted = false;
        foreach (var link in consumers) Cancel(link, static () => { });
        foreach (var link in links) Changed(link);
        _heartbeat.RingWithin(TimeSpan.Zero);
    }

    public void Receive(ISignal signal)
    {
        _requests.Receive(signal);
        if (_heartbeat.Rings(signal)) Beat();
        if (signal is Letter letter && letter.To == _requests.Address) Read(letter);
        if (_closed is not { } closed) return;
        Flush();
        if (_requests.Count > 0) return;
        _closed = null;
        closed();
    }

    /// <summary>Sends settlements and credit, and ends the sessions that are no longer needed.</summary>
    public void Flush()
    {
        foreach (var link in _changed)
        {
            link.IsChanged = false;
            if (link.Place is { } place) _requests.Send(place.Address, link.NextFlow(WindowBytes));
        }

        foreach (var link in _changed)
            if (!link.IsWanted && link.Requests == 0 && (link.Unsettled == 0 || _closed is not null)) Detach(link);
        _changed.Clear();
    }

    public void Dispose()
    {
        Flush();
        foreach (var link in _links.Values.ToList()) Detach(link);
        _requests.Dispose();
        _heartbeat.Dispose();
    }

    private QueueLink Changed(QueueLink link)
    {
        if (!link.IsChanged) _changed.Add(link);
        link.IsChanged = true;
        return link;
    }

    private void Ask(
        QueueLink link, Func<long, QueueMessage> attempt, TimeSpan timeout, Action<QueueAnswer, QueuePlace?> answered, bool deletes = false)
    {
        link.Requests++;
        Flush();
        // The link no longer waits for a session if it was cancelled meanwhile.
        _requests.Ask(() => link.IsWanted || deletes ? QueuePlace.Of(link.Queue, queues.Image) : null, attempt, timeout, Answered, deletes);

        void Answered(QueueAnswer answer, QueuePlace? place)
        {
            link.Requests--;
            answered(answer, place);
            Changed(link);
        }
    }

    /// <summary>Each repetition has a new session, so that late messages of an earlier attempt don't count.</summary>
    private void Attach(QueueLink link, Action<QueueAnswer> answered)
    {
        if (link.Session == 0 || (link.Place is not null && link.Place != QueuePlace.Of(link.Queue, queues.Image))) Renew(link);
        var session = 0L;
        Ask(link, Attempt, RequestTimeout, (answer, place) =>
        {
            if (answer.Error is QueueError.None && session == link.Session) Changed(link).Place = place;
            if (place?.Address.Broker != queues.Self) _heartbeat.RingWithin(QueueSessions.HeartbeatInterval);
            Flush();
            answered(answer);
            Resume(link);
        });

        QueueMessage Attempt(long id)
        {
            if (session != 0) Renew(link);
            return new Request(id, link.Operation, session = link.Session, link.Priority);
        }
    }

    /// <summary>Begins the next session of a consumer that has none.</summary>
    private void Resume(QueueLink link)
    {
        if (link is not { IsWanted: true, Place: null, Requests: 0, Operation: not QueueOperation.Get }) return;
        Renew(link);
        Attach(link, answer =>
        {
            if (answer.Error is QueueError.None or QueueError.Unavailable || !link.IsWanted) return;
            link.IsWanted = false;
            events.Cancelled(link);
        });
    }

    private void Renew(QueueLink link)
    {
        if (_links.Remove(link.Session) && (link.Place ?? QueuePlace.Of(link.Queue, queues.Image)) is { } place)
            _requests.Send(place.Address, new SessionLost(link.Session));
        link.Begin(++_lastSession);
        _links.Add(link.Session, link);
    }

    private void Lose(QueueLink link)
    {
        Renew(link);
        Resume(link);
    }

    private void Detach(QueueLink link)
    {
        link.Place = null;
        if (!_links.Remove(link.Session) || QueuePlace.Of(link.Queue, queues.Image) is null) return;
        _requests.Ask(
            () => QueuePlace.Of(link.Queue, queues.Image), id => new Request(id, QueueOperation.Detach, link.Session), LeaveTimeout,
            static (_, _) => { }, deletes: link.Queue.Settings.AutoDelete);
    }

    private void Read(Letter letter)
    {
        switch (letter.Message)
        {
            case Deliveries deliveries when _links.TryGetValue(deliveries.Session, out var link):
                if (link.TryReceive(deliveries)) Deliver(link, deliveries);
                else Lose(link);
                break;
            case SessionLost lost when _links.TryGetValue(lost.Session, out var link): Lose(link); break;
            case Enqueue { IsReply: true } reply:
                foreach (var record in reply.Records) events.Replied(record);
                _requests.Send(letter.From, new Answer(reply.Id, default));
                break;
            default: queues.Refuse(letter); break;
        }
    }

    private void Deliver(QueueLink link, Deliveries deliveries)
    {
        for (var i = 0; i < deliveries.Items.Length; i++)
        {
            var delivery = link.Add(deliveries.Items[i], deliveries.Records[i]);
            if (!link.IsWanted) Settle(delivery, Settlement.Unsent);
            else if (link.Operation is QueueOperation.Get) link.Got = (delivery, deliveries.Records[i]);
            else events.Delivered(delivery, deliveries.Records[i]);
        }
    }

    /// <summary>A queue on this broker always reports its end, so only the sessions with other brokers need heartbeats.</summary>
    private void Beat()
    {
        foreach (var link in _links.Values.Where(link => link.Place is { } place && place.Address.Broker != queues.Self).ToList())
        {
            if (++link.Silence > QueueSessions.MaxSilence || link.Place != QueuePlace.Of(link.Queue, queues.Image)) Lose(link);
            else Changed(link);
            _heartbeat.RingWithin(QueueSessions.HeartbeatInterval);
        }
    }
}
