using ActorBroker.Core.Metadata;
using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>A message of a queue.</summary>
/// <param name="Record">The record, or null if only the log has it.</param>
/// <param name="ExpiresAtMs">The end of the time to live, in milliseconds since 1970.</param>
/// <param name="IsImmediate">True if the time to live is 0: the message goes only to a consumer that is ready when it arrives.</param>
internal readonly record struct QueueEntry(
    Offset Offset, RecordCopy? Record, int Bytes, long ExpiresAtMs, bool IsImmediate, bool IsRedelivered, int Returns = 0);

/// <summary>The messages of a queue that no consumer holds, in the order of their offsets.</summary>
/// <remarks>A durable queue has only its next records in memory. It forgets a record when it delivers it, and reads it from the log again
/// if it returns. So consumers that never acknowledge cost little memory.</remarks>
internal sealed class Backlog(QueueSettings settings, bool isDurable)
{
    private readonly Queue<QueueEntry> _new = new();

    /// <summary>All these messages are older than those of <see cref="_new"/>.</summary>
    private readonly PriorityQueue<QueueEntry, long> _returned = new();

    /// <summary>The dead-lettered messages that are due for an attempt.</summary>
    private readonly Queue<(QueueEntry Entry, DeadLetterReason Reason)> _dead = new();

    /// <summary>The dead-lettered messages whose letters are being written, by offset.</summary>
    private readonly Dictionary<Offset, (QueueEntry Entry, DeadLetterReason Reason)> _writing = [];

    /// <summary>The dead-lettered messages whose last attempt has failed. They wait for <see cref="RetryDead"/>.</summary>
    private readonly List<(QueueEntry Entry, DeadLetterReason Reason)> _kept = [];

    /// <summary>The messages that wait for a consumer.</summary>
    public long Count => _new.Count + _returned.Count + Unread;

    /// <summary>The messages that the storage has counted, but has not added yet.</summary>
    public long Unread { get; set; }

    /// <summary>The bytes of the added messages that were never delivered.</summary>
    public long NewBytes { get; private set; }

    /// <summary>The messages that have left the queue. The storage removes them from this list.</summary>
    public List<QueueEntry> Finished { get; } = [];

    /// <summary>The record that the storage must put into <see cref="Reloaded"/>, or none.</summary>
    public Offset Missing { get; set; } = Offset.None;

    /// <summary>Records that the storage has read again. Null means that the log no longer has the record.</summary>
    public Dictionary<Offset, RecordCopy?> Reloaded { get; } = [];

    /// <summary>The offset of the newest added message, or none.</summary>
    public Offset Last { get; private set; } = Offset.None;

    /// <summary>The number of dead-lettered messages whose letters are not stored yet.</summary>
    public long DeadLetters => _dead.Count + _writing.Count + _kept.Count;

    public bool HasDeadLetters => DeadLetters > 0;

    /// <param name="maxKeptBytes">A larger record is read again for its delivery, so that a waiting queue needs little memory.</param>
    public void Add(Offset offset, RecordCopy record, bool isRedelivered = false, long maxKeptBytes = long.MaxValue)
    {
        var view = record.View;
        var ttlMs = Math.Min(TimeToLive.Of(view), settings.MessageTtlMs < 0 ? long.MaxValue : settings.MessageTtlMs);
        var expiresAtMs = view.TimestampMs < 0 ? long.MaxValue : view.TimestampMs + Math.Min(ttlMs, long.MaxValue - view.TimestampMs);
        var kept = record.MaxBytes <= maxKeptBytes || ttlMs == 0 ? record : null;
        _new.Enqueue(new(offset, kept, record.MaxBytes, ttlMs == 0 ? 0 : expiresAtMs, IsImmediate: ttlMs == 0, isRedelivered));
        NewBytes += record.MaxBytes;
        Last = offset;
    }

    public bool TryPeek(out QueueEntry first) => _returned.TryPeek(out first, out _) || _new.TryPeek(out first);

    public QueueEntry RemoveFirst()
    {
        if (_returned.TryDequeue(out var entry, out _)) return entry;
        entry = _new.Dequeue();
        NewBytes -= entry.Bytes;
        return isDurable ? entry with { Record = null } : entry;
    }

    /// <param name="record">The record, or null if the log has lost it.</param>
    /// <returns>False if the storage must read the record first.</returns>
    public bool TryLoad(in QueueEntry entry, out RecordCopy? record)
    {
        record = entry.Record;
        if (record is not null || Reloaded.Remove(entry.Offset, out record)) return true;
        if (Missing.IsNone) Missing = entry.Offset;
        return false;
    }

    public void Settle(QueueEntry entry, Settlement settlement)
    {
        if (settlement is Settlement.Requeue) entry = entry with { IsRedelivered = true, Returns = entry.Returns + 1 };
        if (settlement is Settlement.Accept) Finished.Add(entry);
        else if (settlement is Settlement.Reject) GiveUp(entry, DeadLetterReason.Rejected);
        else if (settings.DeliveryLimit >= 0 && entry.Returns > settings.DeliveryLimit) GiveUp(entry, DeadLetterReason.DeliveryLimit);
        else _returned.Enqueue(entry, entry.Offset.Value);
    }

    public void GiveUp(in QueueEntry entry, DeadLetterReason reason)
    {
        if (settings.DeadLetterExchange is null) Finished.Add(entry);
        else _dead.Enqueue((entry, reason));
    }

    /// <summary>Begins an attempt with the next message for the dead-letter exchange. The caller ends it with <see cref="DeadLettered"/> or
    /// <see cref="KeepDead"/>, so a crash in between repeats the letter, and never loses it.</summary>
    /// <param name="record">The record, or null if the log has lost it.</param>
    public bool TryTakeDead(out (QueueEntry Entry, DeadLetterReason Reason) dead, out RecordCopy? record)
    {
        record = null;
        if (!_dead.TryPeek(out dead) || !TryLoad(dead.Entry, out record)) return false;
        _writing.Add(dead.Entry.Offset, _dead.Dequeue());
        return true;
    }

    public void DeadLettered(Offset offset) => Finished.Add(EndAttempt(offset).Entry);

    public void KeepDead(Offset offset) => _kept.Add(EndAttempt(offset));

    /// <summary>Makes the kept messages due again, behind the others, so that they can't starve those.</summary>
    public void RetryDead()
    {
        _kept.ForEach(_dead.Enqueue);
        _kept.Clear();
    }

    private (QueueEntry Entry, DeadLetterReason Reason) EndAttempt(Offset offset)
    {
        var wasWriting = _writing.Remove(offset, out var dead);
        Invariant.Holds(wasWriting);
        return dead;
    }
}
