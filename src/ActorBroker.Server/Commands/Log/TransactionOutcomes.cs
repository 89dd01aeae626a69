using ActorBroker.Journal.Inspection;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands.Dumping;

/// <summary>Determines from the markers in a sequence of batches how its transactions ended.</summary>
internal sealed class TransactionOutcomes
{
    public const string Committed = "committed";
    private const string Aborted = "aborted";
    private const string Undecided = "undecided";

    /// <summary>The transactions that have a marker, by producer id and in offset order.</summary>
    private readonly Dictionary<long, Queue<(Offset First, Offset Marker, string Outcome)>> _ended = [];

    public TransactionOutcomes(IEnumerable<DumpedBatch> batches)
    {
        var open = new Dictionary<long, Offset>();
        foreach (var batch in batches)
        {
            var header = batch.Header;
            // Corrupt bytes may hide a marker, so the next marker might belong to a later transaction.
            if (!batch.IsValid) open.Clear();
            else if (header.Attributes is { IsTransactional: true, IsControl: false }) open.TryAdd(header.ProducerId, header.BaseOffset);
            else if (header.Attributes.IsControl && open.Remove(header.ProducerId, out var first))
            {
                if (!_ended.TryGetValue(header.ProducerId, out var ended)) _ended[header.ProducerId] = ended = new();
                ended.Enqueue((first, header.BaseOffset, OutcomeOf(batch.Bytes)));
            }
        }
    }

    /// <summary>Returns the outcome of a batch's transaction, or null if it has none. Call it in offset order.</summary>
    public string? Of(in RecordBatchHeader batch)
    {
        if (!batch.Attributes.IsTransactional) return null;
        if (!_ended.TryGetValue(batch.ProducerId, out var ended)) return Undecided;
        while (ended.TryPeek(out var next))
        {
            if (next.Marker > batch.BaseOffset) return next.First <= batch.BaseOffset ? next.Outcome : Undecided;
            ended.Dequeue();
        }
        return Undecided;
    }

    private static string OutcomeOf(byte[] marker)
    {
        try
        {
            using var records = RecordBatchReader.Open(marker, marker.Length);
            foreach (var record in records)
                if (ControlRecord.TryRead(record, out var control))
                    return control.Type == ControlRecordType.Commit ? Committed : Aborted;
            return Undecided;
        }
        catch (RecordFormatException)
        {
            return Undecided;
        }
    }
}
