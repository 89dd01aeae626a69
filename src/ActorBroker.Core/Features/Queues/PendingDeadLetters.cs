using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>The messages that a queue has dead-lettered, until their letters are stored.</summary>
internal sealed class PendingDeadLetters
{
    /// <summary>The messages that are due for an attempt.</summary>
    private readonly Queue<(QueueEntry Entry, DeadLetterReason Reason)> _due = new();

    /// <summary>The messages whose letters are being written, by offset.</summary>
    private readonly Dictionary<Offset, (QueueEntry Entry, DeadLetterReason Reason)> _writing = [];

    /// <summary>The messages whose last attempt has failed. They wait for <see cref="Retry"/>.</summary>
    private readonly List<(QueueEntry Entry, DeadLetterReason Reason)> _kept = [];

    public long Count => _due.Count + _writing.Count + _kept.Count;

    /// <summary>The memory of the messages with <see cref="QueueEntry.IsRejected"/>.</summary>
    public long RejectedBytes { get; private set; }

    public void Add(in QueueEntry entry, DeadLetterReason reason)
    {
        _due.Enqueue((entry, reason));
        if (entry.IsRejected) RejectedBytes += entry.Bytes;
    }

    public bool TryPeek(out (QueueEntry Entry, DeadLetterReason Reason) next) => _due.TryPeek(out next);

    /// <summary>Begins an attempt with the message of <see cref="TryPeek"/>.</summary>
    public void BeginAttempt()
    {
        var next = _due.Dequeue();
        _writing.Add(next.Entry.Offset, next);
    }

    /// <summary>Ends an attempt, and forgets the message.</summary>
    public QueueEntry Remove(Offset offset)
    {
        var entry = EndAttempt(offset).Entry;
        if (entry.IsRejected) RejectedBytes -= entry.Bytes;
        return entry;
    }

    /// <summary>Ends an attempt that has failed.</summary>
    public void Keep(Offset offset) => _kept.Add(EndAttempt(offset));

    /// <summary>Makes the kept messages due again, behind the others, so that they can't starve those.</summary>
    public void Retry()
    {
        _kept.ForEach(_due.Enqueue);
        _kept.Clear();
    }

    /// <summary>Abandons all attempts, and makes all messages due.</summary>
    public void Restart()
    {
        _kept.AddRange(_writing.Values.OrderBy(static dead => dead.Entry.Offset.Value));
        _kept.AddRange(_due);
        _writing.Clear();
        _due.Clear();
        Retry();
    }

    private (QueueEntry Entry, DeadLetterReason Reason) EndAttempt(Offset offset)
    {
        var wasWriting = _writing.Remove(offset, out var dead);
        Invariant.Holds(wasWriting);
        return dead;
    }
}
