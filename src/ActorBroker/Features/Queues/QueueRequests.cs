using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>The address of a client of queues, and its unanswered requests. It repeats a request when the queue does not serve yet, has
/// moved, or stays silent. Each request gets one answer, within <see cref="Receive"/>. One actor owns it.</summary>
internal sealed class QueueRequests(LocalQueues queues, IActorRef owner) : IDisposable
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(200);

    /// <summary>A request to another broker may have been lost after this time.</summary>
    private static readonly TimeSpan RemoteSilence = TimeSpan.FromSeconds(5);

    /// <summary>Within a broker, a request is lost only if the queue's actor fails.</summary>
    private static readonly TimeSpan LocalSilence = TimeSpan.FromSeconds(20);

    private readonly Dictionary<long, Pending> _pending = [];
    private readonly ActorTimer _timer = new(queues.Parts.Environment.ClientTime, owner);
    private long _lastId;

    public QueueAddress Address { get; } = queues.Register(new TopicId(queues.Parts.Environment.NewId()), owner);

    public int Count => _pending.Count;

    private TimeSpan Now => queues.Parts.Environment.ClientTime.MonotonicNow();

    /// <param name="locate">Returns the receiver's place, or null if the receiver is gone.</param>
    /// <param name="attempt">Makes the message of one attempt from its id.</param>
    /// <param name="answered">Gets the answer, and the place of the last attempt.</param>
    /// <param name="deletes">True if the request may delete its queue, whose answer then follows the change of the metadata.</param>
    public void Ask(
        Func<QueuePlace?> locate, Func<long, QueueMessage> attempt, TimeSpan timeout, Action<QueueResponse, QueuePlace?> answered,
        bool deletes = false) => Attempt(new(locate, attempt, answered, Now, timeout, deletes));

    public void Send(QueueAddress to, QueueMessage message) => queues.Send(new(Address, to, message));

    public void Receive(ISignal signal)
    {
        if (_timer.Fires(signal)) Check();
        if (signal is not QueueEnvelope { Message: QueueMessage.Answer answer } envelope || envelope.To != Address) return;
        if (!_pending.TryGetValue(answer.Id, out var pending)) return;
        if (answer.Result.Error is QueueError.Unavailable) Pause(pending);
        else if (_pending.Remove(answer.Id)) pending.Answered(answer.Result, pending.Place);
    }

    public void Dispose()
    {
        queues.Unregister(Address.Id, owner);
        _timer.Dispose();
    }

    private void Attempt(Pending pending)
    {
        _pending.Add(++_lastId, pending);
        if (pending.Locate() is not { Address.Broker.IsNone: false } place)
        {
            Pause(pending);
            return;
        }

        pending.Place = place;
        pending.RepeatAt = Now + (place.Address.Broker == queues.Self ? LocalSilence : RemoteSilence);
        Send(place.Address, pending.Message(_lastId));
        _timer.FireWithin(LongestPause);
    }

    /// <summary>The pause grows with the request's age, because a new queue serves within milliseconds, and a failover takes
    /// seconds.</summary>
    private void Pause(Pending pending)
    {
        pending.Place = null;
        pending.RepeatAt = Now;
        _timer.FireWithin(TimeSpan.FromTicks(Math.Clamp((Now - pending.Began).Ticks / 4, ShortestPause.Ticks, LongestPause.Ticks)));
    }

    private void Check()
    {
        foreach (var (id, pending) in _pending.OrderBy(static each => each.Key).ToList())
        {
            var place = pending.Locate();
            var isLate = Now - pending.Began >= pending.Timeout;
            if (!isLate && Now < pending.RepeatAt && (place == pending.Place || (place is null && pending.Deletes))) continue;
            _pending.Remove(id);
            if (place is null || isLate) pending.Answered(new(place is null ? QueueError.NotFound : QueueError.Unavailable), null);
            else Attempt(pending);
        }

        if (_pending.Count > 0) _timer.FireWithin(LongestPause);
    }

    private sealed record Pending(
        Func<QueuePlace?> Locate, Func<long, QueueMessage> Message, Action<QueueResponse, QueuePlace?> Answered, TimeSpan Began,
        TimeSpan Timeout, bool Deletes)
    {
        public QueuePlace? Place { get; set; }

        public TimeSpan RepeatAt { get; set; }
    }
}
