using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Reading;

namespace ActorBroker.Sinks;

/// <summary>One pass over the records of a sink's batch, which may need several reads of the log.</summary>
/// <param name="end">The offset at which the pass stops, or none if only the limits of the batch stop it.</param>
/// <param name="copies">True if the pass keeps the records. Otherwise it only finds the end of the batch.</param>
internal sealed class SinkPass(SinkBatch batch, Offset from, Offset end, bool copies)
{
    /// <summary>The offset after the records and markers that the pass has seen.</summary>
    public Offset Position { get; private set; } = from;

    public List<RecordCopy> Records { get; } = [];

    /// <summary>A malformed batch of the log, which an earlier version has stored without validation. It ends the pass.</summary>
    public (Offset First, Offset Last, string Why)? Unreadable { get; private set; }

    public bool Copies => copies;

    public bool IsComplete => batch.IsFull || Position == end || Unreadable is not null;

    /// <summary>Continues with the batches that the reader has read.</summary>
    public void Take(LogReader reader)
    {
        var next = Visit(reader);
        Position = end.IsNone ? next : Offset.Min(next, end);
    }

    private Offset Visit(LogReader reader)
    {
        var next = reader.Position;
        foreach (var stored in reader.Batches)
        {
            if (IsAfterEnd(stored.Header.BaseOffset)) return end;
            if (stored.Header.Attributes.IsControl) continue;
            try
            {
                using var records = RecordBatchReader.Open(stored.Bytes, TopicRecordRules.Default.MaxDecompressedBytes);
                foreach (var record in records)
                {
                    if (record.Offset < next) continue;
                    if (IsAfterEnd(record.Offset)) return end;
                    batch.Add(record);
                    if (copies) Records.Add(record.Copy());
                    next = record.Offset + 1;
                    if (batch.IsFull) return next;
                }
            }
            catch (RecordFormatException e)
            {
                Unreadable = (Offset.Max(stored.Header.BaseOffset, next), stored.Header.LastOffset, e.Message);
                return stored.Header.NextOffset;
            }
        }
        return reader.Position;
    }

    private bool IsAfterEnd(Offset offset) => !end.IsNone && offset >= end;
}
