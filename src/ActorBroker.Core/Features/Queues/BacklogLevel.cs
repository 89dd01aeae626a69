using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>A message of a queue.</summary>
/// <param name="Record">The record, or null if only the log has it.</param>
/// <param name="Bytes">The memory of the record.</param>
/// <param name="ExpiresAtMs">The end of the time to live, in milliseconds since 1970.</param>
/// <param name="IsImmediate">True if the time to live is 0: the message goes only to a consumer that is ready when it arrives.</param>
/// <param name="Returns">How often the message has returned from a consumer, including under earlier leaders.</param>
internal readonly record struct QueueEntry(
    Offset Offset, RecordCopy? Record, int Bytes, long ExpiresAtMs, bool IsImmediate, bool IsRedelivered, int Returns = 0)
{
    /// <summary>The size of the body, which counts for <see cref="Metadata.QueueSettings.MaxBytes"/>.</summary>
    public int BodyBytes { get; init; }

    /// <summary>When the message entered the queue, in milliseconds since 1970, or -1 if its record has no timestamp.</summary>
    public long TimestampMs { get; init; }

    /// <summary>The index of the message's <see cref="BacklogLevel"/>.</summary>
    public byte Level { get; init; }

    /// <summary>True if the queue has rejected the publish. The storage does not know such a message, and its offset is made up.</summary>
    public bool IsRejected { get; init; }
}

/// <summary>The waiting messages of one priority level, in the order of their offsets. Only its <see cref="Backlog"/> changes it.</summary>
internal sealed class BacklogLevel
{
    /// <summary>The memory of a level without messages.</summary>
    private const int EmptyBytes = 160;

    /// <summary>The memory of one place in a collection, which keeps its places when it becomes shorter.</summary>
    private const int EntryBytes = 64;

    /// <summary>A collection with at most this many places is not worth trimming.</summary>
    private const int SmallCapacity = 8;

    /// <summary>The messages that have not left the backlog under this leader.</summary>
    public Queue<QueueEntry> New { get; } = new();

    /// <summary>All these messages are older than those of <see cref="New"/>.</summary>
    public PriorityQueue<QueueEntry, long> Returned { get; } = new();

    /// <summary>The memory of the records of <see cref="New"/>.</summary>
    public long NewBytes { get; set; }

    /// <summary>The messages that the storage has counted, but has not added yet. They are newer than all others.</summary>
    public long Unread { get; set; }

    /// <summary>The size of the bodies of the <see cref="Unread"/> messages, if the storage counts it.</summary>
    public long UnreadBodyBytes { get; set; }

    /// <summary>The number of messages that are not <see cref="Unread"/>.</summary>
    public int Added => New.Count + Returned.Count;

    public bool IsEmpty => Added == 0 && Unread == 0;

    /// <summary>The memory of the level, without its records.</summary>
    public long MemoryBytes => EmptyBytes + (((long)New.Capacity + Returned.Capacity) * EntryBytes);

    /// <summary>Shrinks the collections that are mostly empty, so the cost for each message stays constant.</summary>
    public void Trim()
    {
        if (New.Capacity > SmallCapacity && New.Count < New.Capacity / 4) New.TrimExcess();
        if (Returned.Capacity > SmallCapacity && Returned.Count < Returned.Capacity / 4) Returned.TrimExcess();
    }
}
