using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Mirroring;

/// <summary>Compares a copy with its source, batch by batch. Not thread-safe.</summary>
/// <param name="isCompacted">Each cluster compacts on its own schedule, so either side may lack records.</param>
internal sealed class CopyComparison(Offset from, Offset to, bool isCompacted)
{
    private static readonly int MaxDecompressedBytes = TopicRecordRules.Default.MaxDecompressedBytes;

    /// <summary>The offsets below this one have been compared.</summary>
    public Offset Next { get; private set; } = from;

    public long IdenticalBatches { get; private set; }

    /// <summary>The batches that compaction has changed or removed on one side.</summary>
    public long CompactedBatches { get; private set; }

    /// <summary>A sentence about the first difference, or null if none was found.</summary>
    public string? Difference { get; private set; }

    public bool IsDone => Difference is not null || Next >= to;

    /// <summary>Compares the batches that both logs have returned for <see cref="Next"/>, as far as both reach.</summary>
    /// <exception cref="RecordFormatException">A batch can't be decoded.</exception>
    public void Add(ReadOnlyMemory<byte> copy, ReadOnlyMemory<byte> source)
    {
        var ours = BatchesOf(copy, out var ourEnd);
        var theirs = BatchesOf(source, out var theirEnd);
        var limit = Offset.Min(to, Offset.Min(ourEnd, theirEnd));
        foreach (var offset in ours.Keys.Union(theirs.Keys).Where(offset => offset < limit.Value).Order())
        {
            Difference = Compare(offset, ours.GetValueOrDefault(offset).Span, theirs.GetValueOrDefault(offset).Span);
            if (Difference is not null) return;
        }
        Next = Offset.Max(Next, limit);
    }

    /// <summary>Returns the batches with records, by their base offsets.</summary>
    /// <param name="end">The offset after the last batch. If there is none, the log has nothing more to compare.</param>
    private Dictionary<long, ReadOnlyMemory<byte>> BatchesOf(ReadOnlyMemory<byte> bytes, out Offset end)
    {
        Dictionary<long, ReadOnlyMemory<byte>> batches = [];
        end = to;
        foreach (var batch in new RecordBatches(bytes.Span))
        {
            end = batch.Header.NextOffset;
            if (batch.Header.RecordCount > 0) batches[batch.Header.BaseOffset.Value] = bytes.Slice(batch.Position, batch.Bytes.Length);
        }
        return batches;
    }

    private string? Compare(long offset, ReadOnlySpan<byte> copy, ReadOnlySpan<byte> source)
    {
        var hasCopy = RecordBatchHeader.TryRead(copy, out var ours);
        var hasSource = RecordBatchHeader.TryRead(source, out var theirs);
        if (hasCopy && hasSource && copy[RecordBatchHeader.CrcCoversFrom..].SequenceEqual(source[RecordBatchHeader.CrcCoversFrom..]))
        {
            IdenticalBatches++;
            return null;
        }
        if (!hasCopy && !isCompacted) return $"The copy lacks the batch at offset {offset}.";
        if (!hasSource && !isCompacted) return $"The source has no batch at offset {offset}.";
        var isExplained = !hasCopy || !hasSource
            || (LogTails.Compare(ours, theirs, isCompacted) is TailMatch.Unknown && HaveEqualCommonRecords(copy, source));
        if (!isExplained) return $"The batches at offset {offset} differ.";
        CompactedBatches++;
        return null;
    }

    private static bool HaveEqualCommonRecords(ReadOnlySpan<byte> copy, ReadOnlySpan<byte> source)
    {
        using var ourBatch = RecordBatchReader.Open(copy, MaxDecompressedBytes);
        using var theirBatch = RecordBatchReader.Open(source, MaxDecompressedBytes);
        var theirs = theirBatch.GetEnumerator();
        var hasMore = theirs.MoveNext();
        foreach (var ours in ourBatch)
        {
            while (hasMore && theirs.Current.Offset < ours.Offset) hasMore = theirs.MoveNext();
            if (hasMore && theirs.Current.Offset == ours.Offset && !AreEqual(ours, theirs.Current)) return false;
        }
        return true;
    }

    private static bool AreEqual(in RecordView a, in RecordView b) =>
        a.TimestampMs == b.TimestampMs && a.HasKey == b.HasKey && a.HasValue == b.HasValue
        && a.Key.SequenceEqual(b.Key) && a.Value.SequenceEqual(b.Value) && a.HeaderBytes.SequenceEqual(b.HeaderBytes);
}
