using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Compares the batches of a response with the ledger. Each verdict is what is wrong with them, or null.</summary>
internal sealed class FetchJudge(PartitionLedger ledger)
{
    /// <summary>Returns the leading batches that match their CRC. A client fetches the rest again.</summary>
    public static List<RawBatch> IntactBatchesOf(ReadOnlySpan<byte> records)
    {
        List<RawBatch> batches = [];
        while (RawBatch.At(records, batches is [.., var last] ? last.End : 0) is { } batch) batches.Add(batch);
        return batches;
    }

    /// <summary>Returns the batches whose records a read_committed client passes to its application.</summary>
    public static IEnumerable<RawBatch> Delivered(List<RawBatch> batches, FetchResponse.AbortedTransaction[] aborted)
    {
        var pending = new Queue<FetchResponse.AbortedTransaction>(aborted.OrderBy(transaction => transaction.FirstOffset.Value));
        HashSet<long> aborting = [];
        foreach (var batch in batches)
        {
            var header = batch.Header;
            while (pending.TryPeek(out var next) && next.FirstOffset <= header.LastOffset) aborting.Add(pending.Dequeue().ProducerId);
            if (header.Attributes.IsControl)
            {
                if (ControlRecord.Of(batch.Bytes) is { Type: ControlRecordType.Abort }) aborting.Remove(header.ProducerId);
            }
            else if (!header.Attributes.IsTransactional || !aborting.Contains(header.ProducerId)) yield return batch;
        }
    }

    /// <param name="from">The fetch offset, or null if the response may omit any batch.</param>
    public string? Judge(ReadOnlySpan<byte> records, Offset? from)
    {
        var batches = IntactBatchesOf(records);
        var position = from;
        foreach (var batch in batches)
        {
            var written = ledger.Find(batch);
            if (batch.Header.RecordCount > 0 && written is null) return $"{batch}, which no broker has written";
            if (batch.Header.RecordCount > 0 && written?.State == BatchState.Uncommitted) return $"{batch}, which is not committed";
            if (position is not { } start) continue;
            // A replica that has not heard of a loss yet still serves the log as it was.
            if (written?.State != BatchState.Revoked && Skipped(start, batch) is { } offset) return $"{batch} without offset {offset}";
            position = batch.Header.NextOffset;
        }
        return JudgeRest(records[(batches is [.., var last] ? last.End : 0)..]);
    }

    /// <summary>Judges a read_committed response that has passed <see cref="Judge"/>.</summary>
    public string? JudgeTransactions(List<RawBatch> batches, FetchResponse.AbortedTransaction[] aborted)
    {
        if (ledger is { HasLostMarker: true, HasUnknowableLoss: true }) return null;
        var delivered = Delivered(batches, aborted).ToHashSet();
        foreach (var batch in batches.Where(each => each.Header is { RecordCount: > 0, Attributes.IsControl: false }))
        {
            if (!batch.Header.Attributes.IsTransactional || ledger.Find(batch) is not { State: BatchState.Committed } written) continue;
            if (written.WasAborted && delivered.Contains(batch)) return $"{batch} as committed, although its transaction was aborted";
            if (ledger.HasLostMarker) continue; // A replica that can't tell the outcome aborts the transaction.
            var outcome = ledger.OutcomeOf(written);
            var isCommitted = outcome == ControlRecordType.Commit;
            if (delivered.Contains(batch) == isCommitted) continue;
            return isCommitted ? $"{batch} as aborted, although its transaction is committed"
                : $"{batch} as committed, although its transaction is {(outcome is null ? "open" : "aborted")}";
        }
        return null;
    }

    private Offset? Skipped(Offset from, RawBatch batch) => ledger.NeededIn(from, batch.Header.NextOffset)
        .Except(WrittenBatch.RecordsOf(batch).Select(record => record.Offset)).Select(offset => (Offset?)offset).FirstOrDefault();

    /// <summary>A response may end within a batch. Its header must be right even if its payload is not, because no CRC covers it.</summary>
    private string? JudgeRest(ReadOnlySpan<byte> rest)
    {
        if (!RecordBatchHeader.TryRead(rest, out var header)) return null;
        var isGenuine = ledger.At(header.BaseOffset).Any(batch => batch.State != BatchState.Uncommitted
            && (ledger.Cleanup == Cleanup.Nothing ? batch.Header == header : batch.HasIdentityOf(header)));
        if (!isGenuine) return $"a corrupt header: {header}";
        return header.TotalBytes > rest.Length || ledger.HasDamagedCache ? null : $"a corrupt batch at offset {header.BaseOffset}";
    }
}
