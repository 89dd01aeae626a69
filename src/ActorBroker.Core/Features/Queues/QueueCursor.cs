using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Moves the records of a durable queue's log into its backlog, and the finished messages into its position.</summary>
/// <remarks>Invariants: each record before <see cref="Next"/> is finished or in flight, which means in the backlog or with a consumer.
/// <see cref="Backlog.Unread"/> is the number of unfinished records from there to <see cref="Counted"/>. Offsets alone don't give that
/// number, because markers and aborted transactions have offsets too.</remarks>
/// <param name="deliveredBelow">An earlier leader may have delivered the records before this offset.</param>
internal sealed class QueueCursor(FinishedOffsets finished, Backlog backlog, Offset deliveredBelow)
{
    /// <summary>Each message in flight can become a range of the position, whose snapshot must fit into one batch.</summary>
    private const int MaxRanges = 30_000;

    public Offset Next { get; private set; } = finished.Start;

    public Offset Counted { get; private set; } = finished.Start;

    /// <summary>False while too many messages are in flight. The gaps of a restored position are in flight already.</summary>
    public bool HasRoom => Next < finished.End || finished.CountUnfinished(finished.Start, Next) + finished.RangeCount < MaxRanges;

    /// <summary>Counts the unfinished offsets from <see cref="Counted"/> to before the end. An earlier leader's records always count,
    /// because a new leader may not know yet that they are committed.</summary>
    public long UncountedBefore(Offset end) => finished.CountUnfinished(Counted, Offset.Max(end, deliveredBelow));

    /// <summary>Adds the log's next record to the backlog, unless it is finished.</summary>
    /// <returns>False if the backlog has enough bytes, or too many messages are in flight.</returns>
    public bool TryLoad(in RecordView record, long maxBytes)
    {
        if (record.Offset < Next) return true;
        if (backlog.NewBytes >= maxBytes || !HasRoom) return false;
        finished.Add(Next, record.Offset);
        if (finished.NextUnfinished(record.Offset) == record.Offset)
        {
            backlog.Add(record.Offset, record.Copy(), isRedelivered: record.Offset < deliveredBelow, maxKeptBytes: maxBytes);
            backlog.Unread = Math.Max(backlog.Unread - 1, 0);
        }
        MoveTo(record.Offset + 1);
        return true;
    }

    /// <summary>Finishes the offsets from <see cref="Next"/> to the end, and moves past those that an earlier leader finished.</summary>
    public void SkipTo(Offset end)
    {
        finished.Add(Next, end);
        MoveTo(finished.NextUnfinished(Offset.Max(Next, end)));
    }

    /// <summary>Skips the records that were deleted before the queue had loaded them.</summary>
    /// <returns>The number of offsets that were not finished.</returns>
    public long SkipDeleted(Offset logStart)
    {
        if (logStart <= Next) return 0;
        var lost = finished.CountUnfinished(Next, logStart);
        Counted = Next; // The count may include deleted records, so it starts again.
        SkipTo(logStart);
        return lost;
    }

    public void Count(RecordBatchHeader batch)
    {
        if (batch.NextOffset <= Counted) return;
        backlog.Unread += Math.Min(finished.CountUnfinished(Offset.Max(batch.BaseOffset, Counted), batch.NextOffset), batch.RecordCount);
    }

    public void CountedTo(Offset end) => Counted = Offset.Max(Counted, end);

    /// <summary>Moves the backlog's finished messages into the position, neighbours together.</summary>
    public void Finish()
    {
        var entries = backlog.Finished;
        for (int first = 0, last = 0; first < entries.Count; first = ++last)
        {
            while (last + 1 < entries.Count && entries[last + 1].Offset == entries[last].Offset + 1) last++;
            Invariant.Holds(entries[last].Offset < Next);
            finished.Add(entries[first].Offset, entries[last].Offset + 1);
        }
        entries.Clear();
    }

    private void MoveTo(Offset next)
    {
        Next = next;
        if (Counted > next) return;
        Counted = next;
        backlog.Unread = 0;
    }
}
