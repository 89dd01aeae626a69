using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Moves the records of a durable queue's log into its backlog, as the only member of the queue's share group.</summary>
/// <remarks>Invariants: the queue has acquired or finished each record before <see cref="Next"/>. <see cref="Backlog.Unread"/> is the
/// number of unfinished records from there to <see cref="Counted"/>. Offsets alone don't give that number, because markers and aborted
/// transactions have offsets too.</remarks>
/// <param name="deliveredBelow">An earlier leader may have delivered the records before this offset.</param>
internal sealed class QueueCursor(SharePartition partition, Backlog backlog, Offset deliveredBelow)
{
    public const string Member = "queue";

    /// <summary>The share partition's time stays at zero, so no lock ends: a consumer holds a message as long as its session.</summary>
    public static readonly ShareSettings Settings = new(
        TimeSpan.FromDays(1), MaxDeliveries: int.MaxValue, MaxLocks: int.MaxValue, TimeSpan.Zero, 1, TimeSpan.Zero, false);

    /// <summary>Each message in flight can become a range of the stored state, which must fit into one batch.</summary>
    private const int MaxRanges = 30_000;

    private readonly List<AcquiredRecords> _acquired = [];
    private readonly DeliverySize _unlimited = new();
    private readonly AcknowledgementBatch[] _accepted = [new(default, default, [AcknowledgeType.Accept])];

    public Offset Next { get; private set; } = partition.Start;

    public Offset Counted { get; private set; } = partition.Start;

    /// <summary>False while too many messages are in flight. Those of the restored state are in flight already.</summary>
    public bool HasRoom => Next < partition.End || partition.InFlight + partition.RangeCount < MaxRanges;

    /// <summary>Adds the records of a batch from <see cref="Next"/> on, until the backlog has enough bytes.</summary>
    /// <returns>False if it has stopped within the batch.</returns>
    public bool TryLoad(in RecordBatchReader records, long maxBytes)
    {
        foreach (var record in records)
        {
            if (record.Offset < Next) continue;
            if (backlog.NewBytes >= maxBytes || !HasRoom) return false;
            partition.Skip(Next, record.Offset);
            _acquired.Clear();
            if (partition.Acquire(Member, record.Offset, record.Offset + 1, TimeSpan.Zero, _acquired, _unlimited) > 0)
            {
                backlog.Add(record.Offset, record.Copy(), isRedelivered: record.Offset < deliveredBelow, maxKeptBytes: maxBytes);
                backlog.Unread = Math.Max(backlog.Unread - 1, 0);
            }

            MoveTo(record.Offset + 1);
        }

        return true;
    }

    /// <summary>Finishes the offsets from <see cref="Next"/> to the end, and moves past those that an earlier leader finished.</summary>
    public void SkipTo(Offset end)
    {
        partition.Skip(Next, end);
        MoveTo(Offset.Max(Next, end));
        if (Next < partition.End) MoveTo(partition.NextAvailable(TimeSpan.Zero));
    }

    /// <summary>An administrator or a limit of the topic may have deleted records that were counted.</summary>
    public void LogStartsAt(Offset start)
    {
        if (start <= Next) return;
        Counted = Next;
        SkipTo(start);
    }

    public void Count(in RecordBatchHeader batch)
    {
        if (batch.Attributes.IsControl || batch.NextOffset <= Counted) return;
        backlog.Unread += Math.Min(partition.CountUnfinished(Offset.Max(batch.BaseOffset, Counted), batch.NextOffset), batch.RecordCount);
    }

    public void CountedTo(Offset end) => Counted = Offset.Max(Counted, end);

    /// <summary>Acknowledges the backlog's finished messages, neighbours together.</summary>
    public void Finish()
    {
        var finished = backlog.Finished;
        for (int first = 0, last = 0; first < finished.Count; first = ++last)
        {
            while (last + 1 < finished.Count && finished[last + 1].Offset == finished[last].Offset + 1) last++;
            _accepted[0] = _accepted[0] with { FirstOffset = finished[first].Offset, LastOffset = finished[last].Offset };
            var error = partition.Acknowledge(Member, _accepted, TimeSpan.Zero);
            Invariant.Holds(error is ErrorCode.None);
        }

        finished.Clear();
    }

    private void MoveTo(Offset next)
    {
        Next = next;
        if (Counted <= next) (Counted, backlog.Unread) = (next, 0);
    }
}
