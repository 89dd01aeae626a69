using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Exchanges;

/// <summary>The temporary queues that had no memory for a record in one partition of an exchange's inbox. The exchange continues without
/// them, and each reads its records from the inbox later, in their order. So a full queue loses nothing, holds up no other target, and
/// costs no memory while it waits.</summary>
/// <remarks>
/// <code>
/// state of a queue  input                                     next state
/// not lagging       TryAdd                                    waiting
/// waiting           TakeDue                                   reading
/// reading           EndTurn, before the end of the routing    waiting
/// reading           EndTurn, at the end of the routing        caught up
/// caught up         Rejoin, between two rounds                not lagging
/// </code>
/// </remarks>
internal sealed class LaggingQueues
{
    /// <summary>They must all fit into one update of the position. This is twice the default of <c>max.queues.per.user</c>.</summary>
    public const int MaxCount = 20_000;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<TopicId, Lag> _lags = [];

    /// <summary>The waiting queues, by the time of their next turn.</summary>
    private readonly PriorityQueue<Lag, TimeSpan> _waiting = new();
    private readonly List<TopicId> _caughtUp = [];

    /// <summary>True if the position lacks a change.</summary>
    private bool _isChanged;

    public int Count => _lags.Count;

    /// <summary>The time of the next turn, or null if no queue waits.</summary>
    public TimeSpan? NextDue => _waiting.TryPeek(out _, out var due) ? due : null;

    /// <summary>Queues that stay full get at most 250 turns per second together, which leaves time for those that have room.</summary>
    private TimeSpan LongestPause => TimeSpan.FromMilliseconds(Math.Max(4000, 4 * Count));

    public bool Contains(TopicId queue) => _lags.ContainsKey(queue);

    /// <summary>Continues where an earlier leader has stopped. Deleted queues and truncated records are forgotten.</summary>
    public void Restore(OrderedPosition position, IEnumerable<QueueImage> queues)
    {
        if (position.Lagging.Length == 0) return;
        var byId = queues.ToDictionary(static queue => queue.Id);
        foreach (var (id, next) in position.Lagging)
            if (next < position.Offset && byId.TryGetValue(id, out var queue)) TryAdd(queue, next, TimeSpan.Zero);
        _isChanged = true;
    }

    /// <param name="next">The offset of the first record for which the queue has no room.</param>
    /// <returns>False if too many queues lag, so that the exchange must wait for this one.</returns>
    public bool TryAdd(QueueImage queue, Offset next, TimeSpan now)
    {
        if (Count == MaxCount) return false;
        var lag = new Lag(queue) { Next = next, Pause = ShortestPause };
        _lags.Add(queue.Id, lag);
        _waiting.Enqueue(lag, now + lag.Pause);
        _isChanged = true;
        return true;
    }

    /// <returns>The queue whose turn begins, or null. The caller must end the turn with <see cref="EndTurn"/>.</returns>
    public Lag? TakeDue(TimeSpan now) => NextDue <= now ? _waiting.Dequeue() : null;

    /// <param name="next">The queue has all its records before this offset.</param>
    /// <param name="isFull">True if the queue has no room for the record at that offset.</param>
    /// <param name="routedEnd">The <see cref="Forwarding.RoutedEnd"/>.</param>
    public void EndTurn(Lag lag, Offset next, bool isFull, Offset routedEnd, TimeSpan now)
    {
        Invariant.Holds(next >= lag.Next && Contains(lag.Queue.Id));
        if (next > lag.Next) lag.Pause = isFull ? ShortestPause : TimeSpan.Zero;
        else lag.Pause = TimeSpan.FromTicks(Math.Clamp(2 * lag.Pause.Ticks, ShortestPause.Ticks, LongestPause.Ticks));
        _isChanged |= next > lag.Next;
        lag.Next = next;
        if (next >= routedEnd) _caughtUp.Add(lag.Queue.Id);
        else _waiting.Enqueue(lag, now + lag.Pause);
    }

    /// <summary>Lets the next round serve the queues that have caught up.</summary>
    public void Rejoin()
    {
        foreach (var queue in _caughtUp) _lags.Remove(queue);
        _isChanged |= _caughtUp.Count > 0;
        _caughtUp.Clear();
    }

    public void SaveTo(OrderedPosition position)
    {
        if (_isChanged) position.SetLagging([.. _lags.Values.Select(static lag => new LaggingTarget(lag.Queue.Id, lag.Next))]);
        _isChanged = false;
    }

    /// <summary>One lagging queue. Only <see cref="LaggingQueues"/> changes it.</summary>
    internal sealed class Lag(QueueImage queue)
    {
        public QueueImage Queue => queue;

        /// <summary>The queue has all its records before this offset.</summary>
        public Offset Next { get; set; }

        /// <summary>The pause before the current turn. It is zero if the queue had room for all records of the previous turn.</summary>
        public TimeSpan Pause { get; set; }
    }
}
