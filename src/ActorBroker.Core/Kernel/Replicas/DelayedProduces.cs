using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>Produces with acks=all whose records are in the log but not yet committed, in log order. Deletions wait for the
/// followers in the same way.</summary>
internal sealed class DelayedProduces
{
    private readonly record struct Delayed(Ticket Produce, Offset End, TimeSpan Deadline);

    private readonly Queue<Delayed> _queue = new();

    /// <summary>A time at or before the earliest deadline, or <see cref="TimeSpan.MaxValue"/> if no produce waits.</summary>
    public TimeSpan NextDeadline { get; private set; } = TimeSpan.MaxValue;

    public void Add(Ticket produce, Offset end, TimeSpan deadline)
    {
        _queue.Enqueue(new(produce, end, deadline));
        if (deadline < NextDeadline) NextDeadline = deadline;
    }

    /// <summary>Takes the oldest produce if all its records are before <paramref name="committed"/>.</summary>
    public bool TryTakeCommitted(Offset committed, out Ticket produce)
    {
        produce = Ticket.None;
        if (!_queue.TryPeek(out var first) || first.End > committed) return false;
        produce = _queue.Dequeue().Produce;
        if (_queue.Count == 0) NextDeadline = TimeSpan.MaxValue;
        return true;
    }

    /// <summary>Moves the produces whose deadline has passed to <paramref name="expired"/>; the others keep their
    /// order.</summary>
    public void TakeExpired(TimeSpan now, List<Ticket> expired)
    {
        if (NextDeadline > now) return;
        NextDeadline = TimeSpan.MaxValue;
        for (var left = _queue.Count; left > 0; left--)
        {
            var delayed = _queue.Dequeue();
            if (delayed.Deadline <= now)
            {
                expired.Add(delayed.Produce);
                continue;
            }
            _queue.Enqueue(delayed);
            if (delayed.Deadline < NextDeadline) NextDeadline = delayed.Deadline;
        }
    }
}
