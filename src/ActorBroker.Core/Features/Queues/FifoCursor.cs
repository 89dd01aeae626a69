using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>The cursor of a queue that delivers in the order of its log. It reads each record once, and counts the records further ahead
/// by the headers of their batches.</summary>
/// <remarks>Invariant: each record before <see cref="Next"/> is finished or in flight. Offsets alone don't give the number of unread
/// records, because markers and aborted transactions have offsets too.</remarks>
internal sealed class FifoCursor : QueueCursor, IRecordVisitor
{
    private int _loadBytes;

    public FifoCursor(QueuePosition position, Backlog backlog, Offset deliveredBelow)
        : base(position, backlog, deliveredBelow) => Next = position.Start;

    public Offset Next { get; private set; }

    public override bool HasUnloaded(Offset end) => Next < end;

    public override Offset BeginLoad(int loadBytes) => WantsRecords(loadBytes) ? Next : Offset.None;

    public override void Load(IPulledRecords read, int loadBytes)
    {
        Invariant.Holds(read.From <= Next);
        _loadBytes = loadBytes;
        SkipTo(read.VisitRecords(this));
    }

    public override void Count(IPulledRecords read, int loadBytes)
    {
        // Loading also counts, and lets the new messages expire or reach their consumers before the request is answered.
        if (Next == Counted && read.From <= Next && WantsRecords(loadBytes)) Load(read, loadBytes);
        // A read that began after the counted records is useless: a deletion has reset the count meanwhile.
        else if (read.From <= Counted) Counted = Offset.Max(read.VisitBatches(CountBatch), Counted);
    }

    /// <summary>Also moves past the offsets that an earlier leader has finished.</summary>
    public override void SkipTo(Offset end)
    {
        Position.Finish(Next, end);
        MoveTo(Position.NextUnfinished(Offset.Max(Next, end)));
    }

    public override long SkipDeleted(Offset logStart)
    {
        if (logStart <= Next) return 0;
        var lost = Position.CountUnfinished(Next, logStart);
        Counted = Next; // The count may include deleted records, so it starts again.
        SkipTo(logStart);
        return lost;
    }

    bool IRecordVisitor.TryTake(in RecordView record, CompressionCodec codec)
    {
        if (record.Offset < Next) return true;
        var maxBytes = QueueReads.PartOf(codec, 2 * _loadBytes);
        if (Backlog.NewBytes >= maxBytes || !HasRoom) return false;
        Position.Finish(Next, record.Offset);
        if (!Position.IsFinished(record.Offset, level: 0, out var history))
        {
            Add(record, history, maxBytes);
            if (Backlog.UnreadOf(0) > 0) Backlog.AddUnread(0, -1);
        }

        MoveTo(record.Offset + 1);
        return true;
    }

    private bool WantsRecords(int loadBytes) => Backlog.NewBytes < loadBytes / 2 && HasRoom;

    private void CountBatch(RecordBatchHeader batch)
    {
        if (batch.NextOffset <= Counted) return;
        var unfinished = Position.CountUnfinished(Offset.Max(batch.BaseOffset, Counted), batch.NextOffset);
        Backlog.AddUnread(0, Math.Min(unfinished, batch.RecordCount));
    }

    private void MoveTo(Offset next)
    {
        Next = next;
        if (Counted > next) return;
        Counted = next;
        Backlog.ClearUnread(0);
    }
}
