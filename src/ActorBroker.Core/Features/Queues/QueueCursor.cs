using System.Runtime.InteropServices;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Moves the records of a durable queue's log into its backlog, and the backlog's changes into its position.</summary>
/// <remarks>A message is in flight from its loading until it is finished. Invariant: each unfinished record before <see cref="Counted"/>
/// is in flight, or counts as unread in the backlog.</remarks>
/// <param name="deliveredBelow">An earlier leader may have delivered the records before this offset.</param>
internal abstract class QueueCursor(QueuePosition position, Backlog backlog, Offset deliveredBelow)
{
    private long _inFlight;

    /// <inheritdoc cref="InFlightLimit"/>
    public long MaxInFlight { get; set; } = InFlightLimit.Lowest;

    /// <summary>True while the queue's user has overdrawn its memory. Each message in flight can return to the backlog, where nothing can
    /// free its entry, so the queue then loads only a few.</summary>
    public bool IsOverdrawn { get; set; }

    /// <summary>True if the queue loads no message only because it <see cref="IsOverdrawn"/>.</summary>
    public bool WaitsForMemory => IsOverdrawn && _inFlight >= InFlightLimit.Overdrawn && _inFlight < MaxInFlight;

    /// <summary>Dead letters have the lowest limit, because no consumer's share of the memory pays for them.</summary>
    public bool HasRoom => _inFlight < MaxInFlight && backlog.DeadLetters < InFlightLimit.Lowest && !WaitsForMemory;

    public Offset Counted { get; protected set; } = position.Start;

    /// <summary>The number of messages that this cursor has loaded so far.</summary>
    public long LoadedMessages { get; private set; }

    /// <summary>The size of these messages.</summary>
    public long LoadedBytes { get; private set; }

    protected QueuePosition Position => position;

    protected Backlog Backlog => backlog;

    public static QueueCursor For(QueueSettings settings, QueuePosition position, Backlog backlog, Offset deliveredBelow) =>
        ScanningCursor.IsNeeded(settings)
            ? new ScanningCursor(settings, position, backlog, deliveredBelow)
            : new FifoCursor(position, backlog, deliveredBelow);

    /// <summary>Counts the unfinished offsets from <see cref="Counted"/> to before the end. An earlier leader's records always count,
    /// because a new leader may not know yet that they are committed.</summary>
    public long UncountedBefore(Offset end) => position.CountUnfinished(Counted, Offset.Max(end, deliveredBelow));

    /// <summary>True if the log may have messages before the end that are not loaded.</summary>
    public abstract bool HasUnloaded(Offset end);

    /// <summary>Returns where the next load must read, or none if the backlog has enough.</summary>
    /// <param name="loadBytes">About this many bytes of records should wait in memory.</param>
    public abstract Offset BeginLoad(int loadBytes);

    /// <summary>Takes the read that the last <see cref="BeginLoad"/> has asked for.</summary>
    public abstract void Load(IPulledRecords read, int loadBytes);

    /// <summary>Takes a read that began at an earlier value of <see cref="Counted"/>.</summary>
    public abstract void Count(IPulledRecords read, int loadBytes);

    /// <summary>Finishes the messages before the end that are not loaded.</summary>
    public abstract void SkipTo(Offset end);

    /// <summary>Skips the records that were deleted before the queue had loaded them.</summary>
    /// <returns>The number of offsets that may have had an unfinished message.</returns>
    public abstract long SkipDeleted(Offset logStart);

    /// <summary>Moves the backlog's changes and finished messages into the position, neighbors together.</summary>
    public void UpdatePosition()
    {
        Hold(CollectionsMarshal.AsSpan(backlog.Changes));
        backlog.Changes.Clear();
        Pass();
        Finish(CollectionsMarshal.AsSpan(backlog.Finished));
        _inFlight -= backlog.Finished.Count;
        backlog.Finished.Clear();
        backlog.IsStorageFull = !HasRoom;
        Invariant.Holds(_inFlight >= 0);
    }

    /// <summary>Tells the position how far the levels have come, if the cursor does not do that while it loads.</summary>
    protected virtual void Pass()
    {
    }

    protected void Add(in RecordView record, DeliveryHistory history, long maxKeptBytes)
    {
        var copy = record.Copy();
        backlog.Add(record.Offset, copy, isRedelivered: record.Offset < deliveredBelow || history.Deliveries > 0, maxKeptBytes, history);
        _inFlight++;
        backlog.IsStorageFull = !HasRoom;
        LoadedMessages++;
        LoadedBytes += copy.MaxBytes;
    }

    private void Hold(ReadOnlySpan<HistoryChange> changes)
    {
        for (int first = 0, last = 0; first < changes.Length; first = ++last)
        {
            while (last + 1 < changes.Length && changes[last + 1] == changes[last] with { Offset = changes[last].Offset + 1 }) last++;
            position.Hold(changes[first].Offset, changes[last].Offset + 1, changes[first].History, changes[first].StartsWrite);
        }
    }

    private void Finish(ReadOnlySpan<QueueEntry> entries)
    {
        for (int first = 0, last = 0; first < entries.Length; first = ++last)
        {
            var level = entries[first].Level;
            while (last + 1 < entries.Length && entries[last + 1].Offset == entries[last].Offset + 1 && entries[last + 1].Level == level)
                last++;
            position.Finish(entries[first].Offset, entries[last].Offset + 1, level);
        }
    }
}

/// <summary>The most messages that a durable queue has in flight. Each can take two ranges of its position, whose snapshot must fit into
/// one batch of the position store.</summary>
internal static class InFlightLimit
{
    /// <summary>The limit never falls below this, however small the batches are.</summary>
    public const int Lowest = 30_000;

    /// <summary>The limit while the queue <see cref="QueueCursor.IsOverdrawn"/>.</summary>
    public const int Overdrawn = 256;

    /// <summary>A larger snapshot could exceed the limit for decompressed batches.</summary>
    private const int Highest = 2_000_000;

    /// <summary>Two ranges take less than this in a compressed snapshot.</summary>
    private const int BytesPerMessage = 32;

    public static int For(int maxBatchBytes) => Math.Clamp(maxBatchBytes / BytesPerMessage, Lowest, Highest);
}
