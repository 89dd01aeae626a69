using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Sinks;

/// <summary>One pass over the records of a sink's batch, which may need several reads of the log.</summary>
/// <param name="end">The offset at which the pass stops, or none if only the limits of the batch stop it. A pass with an end keeps the
/// records. A pass without one only finds the end.</param>
internal sealed class SinkPass(SinkBatch batch, Offset from, Offset end) : IRecordVisitor
{
    /// <summary>The offset after the records and markers that the pass has seen.</summary>
    public Offset Position { get; private set; } = from;

    public List<RecordCopy> Records { get; } = [];

    public bool IsComplete => batch.IsFull || Position == end;

    public void Take(IPulledRecords read)
    {
        var next = read.VisitRecords(this);
        // A full batch ends with its last record, wherever the read has ended, so that a retry finds the same end.
        if (!batch.IsFull) Position = end.IsNone ? next : Offset.Min(next, end);
    }

    bool IRecordVisitor.TryTake(in RecordView record, CompressionCodec codec)
    {
        if (batch.IsFull || (!end.IsNone && record.Offset >= end)) return false;
        batch.Add(record);
        if (!end.IsNone) Records.Add(record.Copy());
        Position = record.Offset + 1;
        return true;
    }
}
