using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Journal.Compaction;

/// <summary>Removes superseded records from individual batches. It does no I/O, and is disposed by its single owner.</summary>
/// <param name="latest">The last offset of each key between the end of the last compaction and <paramref name="upTo"/>.</param>
/// <param name="upTo">Records from here on are kept.</param>
/// <param name="removableBelow">Tombstones and markers from here on are kept, because another replica may need them.</param>
/// <param name="producers">The last offsets of the recent batches of each active producer. With null they are unknown, so the batches of
/// all producers are kept.</param>
/// <param name="transactions">The transactions of the whole compacted part.</param>
/// <param name="deleteRetentionMs">The value of <c>delete.retention.ms</c>.</param>
/// <param name="bySequence">The topic has <c>compaction.strategy=sequence</c>, and <paramref name="latest"/> has the sequence numbers up to
/// which the records of keys are deleted. All other records stay, and so does the highest deletion marker of each key, which keeps the
/// key's number.</param>
internal sealed class BatchCleaner(
    LatestOffsets latest, Offset upTo, Offset removableBelow, IReadOnlyDictionary<long, (Offset Oldest, Offset Newest)>? producers,
    CompactedTransactions transactions, long nowMs, long deleteRetentionMs, bool bySequence = false) : IDisposable
{
    /// <summary>Producers may not send larger batches either.</summary>
    internal const int MaxDecompressedBytes = 256 << 20;

    private readonly RecordBatchRewriter _rewriter = new();
    private readonly List<bool> _keeps = [];
    private Offset _firstPending = PendingRemovals.None.First;
    private long _lastHorizonMs = PendingRemovals.None.LastHorizonMs;

    /// <summary>Null for a compaction by key.</summary>
    private FinishedRecords? Finished { get; init; }

    /// <summary>Returns a cleaner that removes the finished records of a queue and nothing else. It sees only a part of the log, so it
    /// can't tell whether a marker is still needed, and keeps all.</summary>
    public static BatchCleaner Of(FinishedRecords finished, IReadOnlyDictionary<long, (Offset Oldest, Offset Newest)>? producers) =>
        new(new(maxBytes: 0, maxKeys: 0), upTo: new(long.MaxValue), Offset.Zero, producers, new([]), nowMs: 0, deleteRetentionMs: 0)
        {
            Finished = finished,
        };

    /// <summary>The tombstones and markers of the batches so far that a later compaction must remove.</summary>
    public PendingRemovals PendingRemovals => new(_firstPending, _lastHorizonMs);

    /// <summary>Appends the batch to <paramref name="output"/>, without the records that later ones replace.</summary>
    /// <param name="batch">The whole batch.</param>
    /// <param name="isBoundary">The batch is kept even without records. The last batch of a segment is, so that the segment still ends
    /// where the next one starts. Otherwise recovery would not know which segments a compacted one replaces, and followers would never
    /// reach the leader's log end.</param>
    /// <exception cref="RecordFormatException">The batch is damaged.</exception>
    public void Clean(ReadOnlySpan<byte> batch, in RecordBatchHeader header, bool isBoundary, PooledBuffer output)
    {
        // A replica that copies the log later needs the reset as long as any earlier batch remains.
        if (header.BaseOffset >= upTo || header.ResetsProducers)
        {
            output.Write(batch);
            return;
        }
        var start = output.Length;
        if (header.Attributes.IsControl) CleanMarker(batch, header, isBoundary, output);
        else CleanRecords(batch, header, isBoundary, output);
        if (output.Length > start) transactions.Kept(header);
    }

    public void Dispose() => _rewriter.Dispose();

    /// <summary>A marker is needed as long as its transaction has records. Then it stays for <c>delete.retention.ms</c>, as a reader may
    /// have read the records before.</summary>
    private void CleanMarker(ReadOnlySpan<byte> batch, in RecordBatchHeader header, bool isBoundary, PooledBuffer output)
    {
        var isNeeded = transactions.HasRecords(header);
        if (isNeeded || isBoundary || Finished is not null)
        {
            output.Write(batch);
            return;
        }
        if (IsRemovable(header)) return;
        AddPending(header);
        if (header.Attributes.HasDeleteHorizon)
        {
            output.Write(batch);
            return;
        }
        _rewriter.Begin(header, HorizonMs);
        using var records = RecordBatchReader.Open(batch, MaxDecompressedBytes);
        foreach (var record in records) _rewriter.Keep(record);
        _rewriter.Build(output);
    }

    private void CleanRecords(ReadOnlySpan<byte> batch, in RecordBatchHeader header, bool isBoundary, PooledBuffer output)
    {
        using var records = RecordBatchReader.Open(batch, MaxDecompressedBytes);
        var (count, hasTombstones) = transactions.IsAborted(header) ? (0, false) : Choose(records);
        if (count == 0)
        {
            var isSequenceNeeded = IsSequenceNeeded(header);
            if (!isBoundary && !isSequenceNeeded) return;
            // A transactional batch must have a producer.
            _rewriter.Begin(
                isSequenceNeeded || header.Attributes.IsTransactional
                    ? header
                    : header with { ProducerId = -1, ProducerEpoch = -1, BaseSequence = -1 });
            _rewriter.Build(output);
            return;
        }
        // A tombstone stays for delete.retention.ms after the first compaction: until then consumers may have read an older value.
        var setsHorizon = hasTombstones && !header.Attributes.HasDeleteHorizon;
        if (hasTombstones) AddPending(header);
        if (count == header.RecordCount && !setsHorizon)
        {
            output.Write(batch);
            return;
        }
        _rewriter.Begin(header, setsHorizon ? HorizonMs : null);
        var index = 0;
        foreach (var record in records)
            if (_keeps[index++]) _rewriter.Keep(record);
        _rewriter.Build(output);
    }

    private long HorizonMs => PendingRemovals.Horizon(nowMs, deleteRetentionMs);

    /// <summary>Returns whether consumers and other replicas no longer need the marker or the tombstones of a batch.</summary>
    private bool IsRemovable(in RecordBatchHeader batch) =>
        batch.Attributes.HasDeleteHorizon && nowMs >= batch.BaseTimestampMs && batch.LastOffset < removableBelow;

    private void AddPending(in RecordBatchHeader batch)
    {
        _firstPending = Offset.Min(_firstPending, batch.LastOffset);
        _lastHorizonMs = Math.Max(_lastHorizonMs, batch.Attributes.HasDeleteHorizon ? batch.BaseTimestampMs : HorizonMs);
    }

    private (int Count, bool HasTombstones) Choose(in RecordBatchReader records)
    {
        _keeps.Clear();
        var count = 0;
        var hasTombstones = false;
        foreach (var record in records)
        {
            var keeps = Keeps(record, records.Header);
            _keeps.Add(keeps);
            if (!keeps) continue;
            count++;
            hasTombstones |= !record.HasValue && !bySequence && Finished is null;
        }
        return (count, hasTombstones);
    }

    private bool Keeps(in RecordView record, in RecordBatchHeader batch)
    {
        if (record.Offset >= upTo) return true;
        if (Finished is { } finished) return !finished.Contains(record, batch.LeaderEpoch);
        if (bySequence) return !IsDeleted(record, KeyHeaders.OfStored(record, batch));
        // Records without a key are older than the topic's cleanup.policy.
        if (!record.HasKey || latest.Of(record.Key) > record.Offset) return false;
        return record.HasValue || !IsRemovable(batch);
    }

    private bool IsDeleted(in RecordView record, KeyHeaders headers) =>
        latest.Count > 0 && (headers.Sequence > 0
            ? headers.Sequence <= latest.Of(record.Key).Value
            : headers.DeleteTo > 0 && headers.DeleteTo < latest.Of(record.Key).Value);

    /// <summary>Recovery and followers learn a producer's state from its batches. They need the last one for the next sequence, and each
    /// one that may still be in flight, to recognize its retry. Batches of an ended transaction are never repeated.</summary>
    private bool IsSequenceNeeded(in RecordBatchHeader batch)
    {
        if (!batch.HasProducerId) return false;
        if (producers is null) return true;
        return producers.TryGetValue(batch.ProducerId, out var recent)
            && batch.LastOffset >= (batch.Attributes.IsTransactional ? recent.Newest : recent.Oldest) && batch.LastOffset <= recent.Newest;
    }
}
