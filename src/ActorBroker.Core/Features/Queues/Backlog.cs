using System.Diagnostics.CodeAnalysis;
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
    private readonly Queue<(QueueEntry Entry, DeathReason Reason)> _dead = new();
    private int _publishing;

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

    /// <summary>True if the queue has given up messages that their dead-letter targets don't have yet.</summary>
    public bool HasDeadLetters => _dead.Count + _publishing > 0;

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
        else if (settlement is Settlement.Reject) GiveUp(entry, DeathReason.Rejected);
        else if (settings.DeliveryLimit >= 0 && entry.Returns > settings.DeliveryLimit) GiveUp(entry, DeathReason.DeliveryLimit);
        else _returned.Enqueue(entry, entry.Offset.Value);
    }

    public void GiveUp(in QueueEntry entry, DeathReason reason)
    {
        if (settings.DeadLetterExchange is null) Finished.Add(entry);
        else _dead.Enqueue((entry, reason));
    }

    /// <summary>Removes the next message for the dead-letter exchange. The caller calls <see cref="DeadLettered"/> when the targets have
    /// it, so a failure in between repeats the letter, and never loses it.</summary>
    public bool TryTakeDead(out (QueueEntry Entry, DeathReason Reason) dead, [NotNullWhen(true)] out RecordCopy? record)
    {
        while (_dead.TryPeek(out dead) && TryLoad(dead.Entry, out record))
        {
            _dead.Dequeue();
            _publishing++;
            if (record is not null) return true;
            DeadLettered(dead.Entry);
        }

        record = null;
        return false;
    }

    public void DeadLettered(in QueueEntry entry)
    {
        _publishing--;
        Finished.Add(entry);
    }
}
