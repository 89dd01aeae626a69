using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Compaction;

/// <summary>Follows the transactions of the batches that a compaction reads, in order.</summary>
/// <param name="aborted">The aborted transactions, ordered by their first offsets.</param>
internal sealed class CompactedTransactions(IReadOnlyList<AbortedTransaction> aborted)
{
    /// <summary>The marker of each producer's last aborted transaction. Retention may delete the marker's segment during the compaction, so
    /// the marker itself can't show the end of the transaction.</summary>
    private readonly Dictionary<long, Offset> _abortMarkers = [];

    /// <summary>Producers whose present transaction still has batches after the compaction.</summary>
    private readonly HashSet<long> _kept = [];
    private int _next;

    /// <summary>Returns true if the transaction of this batch was aborted. Then compaction deletes its records, and they replace no
    /// others.</summary>
    public bool IsAborted(in RecordBatchHeader batch)
    {
        for (; _next < aborted.Count && aborted[_next].FirstOffset <= batch.BaseOffset; _next++)
            _abortMarkers[aborted[_next].ProducerId] = aborted[_next].LastOffset;
        return batch.Attributes.IsTransactional && _abortMarkers.TryGetValue(batch.ProducerId, out var marker) && batch.BaseOffset < marker;
    }

    /// <summary>Returns whether a batch is left of the transaction that this marker ends.</summary>
    public bool HasRecords(in RecordBatchHeader marker) => _kept.Remove(marker.ProducerId);

    /// <summary>The compacted log has this batch.</summary>
    public void Kept(in RecordBatchHeader batch)
    {
        if (batch.Attributes is { IsTransactional: true, IsControl: false }) _kept.Add(batch.ProducerId);
    }
}
