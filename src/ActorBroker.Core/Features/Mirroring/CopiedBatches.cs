using System.Runtime.InteropServices;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Mirroring;

/// <summary>Builds the batches that continue a copy of another log.</summary>
/// <remarks>Empty batches take the place of the offsets that the source no longer has, so each batch begins where the previous one ends.
/// The leader can then check every offset, and neither recovery nor a follower mistakes a gap for corruption.</remarks>
internal static class CopiedBatches
{
    /// <summary>The most offsets that one call fills. A segment holds 2^31 offsets, so this also limits the new segments.</summary>
    public const long MaxFilled = 16L * int.MaxValue;

    /// <summary>No log has this many records. Filling a larger gap would take hours.</summary>
    public static readonly Offset MaxOffset = new(1L << 46);

    /// <summary>Checks the batches of a source, and returns those to append at <paramref name="end"/>. They share the source's bytes.
    /// The result stops early at a gap that is too large for one call.</summary>
    /// <param name="next">The end of the copy after the returned batches.</param>
    /// <param name="isEmpty">True if the copy has no records. After a data loss, it can then end within the source's first batch.</param>
    /// <exception cref="InvalidDataException">A batch is corrupt, or overlaps the copy.</exception>
    public static List<Memory<byte>> After(Offset end, ReadOnlyMemory<byte> source, out Offset next, bool isEmpty = false)
    {
        List<Memory<byte>> batches = [];
        next = end;
        foreach (var batch in new RecordBatches(source.Span))
        {
            var header = batch.Header;
            if (RecordBatchValidator.CheckStored(batch.Bytes, out _) is { IsNone: false } error)
                throw new InvalidDataException($"The source sent a corrupt batch at or after offset {next}: {error.Message}.");
            if (header.BaseOffset > MaxOffset)
                throw new InvalidDataException($"The source sent the implausible offset {header.BaseOffset}.");
            if (isEmpty && batch.Position == 0 && header.BaseOffset < end && end < header.NextOffset)
            {
                next = Fill(batches, AddRest(batches, batch.Bytes, end), header.NextOffset);
                continue;
            }
            // An empty batch on the source may cover offsets that have already been copied or filled.
            var isPlaceholder = header.BaseOffset < next && header.RecordCount == 0;
            if (header.BaseOffset < next && !isPlaceholder)
                throw new InvalidDataException($"The source sent a batch at offset {header.BaseOffset}, but the copy ends at {next}.");
            var filledTo = isPlaceholder ? Offset.Max(next, header.NextOffset) : header.BaseOffset;
            next = Fill(batches, next, filledTo);
            if (next < filledTo) break;
            if (isPlaceholder) continue;
            batches.Add(MemoryMarshal.AsMemory(source.Slice(batch.Position, batch.Bytes.Length)));
            next = header.NextOffset;
        }
        return batches;
    }

    /// <summary>Returns the batches that move a copy from <paramref name="end"/> toward the start of its source. They also discard the
    /// open transactions, whose markers may have been among the skipped offsets.</summary>
    /// <param name="next">The end of the copy after the returned batches.</param>
    /// <exception cref="InvalidDataException">The start is implausible.</exception>
    public static List<Memory<byte>> Skipping(Offset end, Offset start, out Offset next)
    {
        Invariant.Holds(end < start);
        if (start > MaxOffset) throw new InvalidDataException($"The source's log starts at the implausible offset {start}.");
        List<Memory<byte>> batches = [ProducerReset(end)];
        next = Fill(batches, end + 1, start);
        return batches;
    }

    /// <summary>Returns the batches that end a copy: an abort marker for each open transaction, and a producer reset.</summary>
    public static List<Memory<byte>> Sealing(Offset end, IEnumerable<(long Id, short Epoch, int CoordinatorEpoch)> open, long nowMs)
    {
        List<Memory<byte>> batches = [];
        foreach (var producer in open)
        {
            var marker = new ControlRecord(ControlRecordType.Abort, Math.Max(producer.CoordinatorEpoch, 0))
                .ToBatch(nowMs, producer.Id, producer.Epoch);
            RecordBatchPatch.AssignOffset(marker, end + batches.Count, Epoch.None);
            batches.Add(marker);
        }
        batches.Add(ProducerReset(end + batches.Count));
        return batches;
    }

    /// <summary>Adds the records of a batch from an offset on, in a new batch for each run of consecutive offsets.</summary>
    /// <returns>The offset after the last record.</returns>
    private static Offset AddRest(List<Memory<byte>> batches, ReadOnlySpan<byte> batch, Offset from)
    {
        using var records = RecordBatchReader.Open(batch, TopicRecordRules.Default.MaxDecompressedBytes);
        var header = records.Header;
        for (var record = records.GetEnumerator(); record.MoveNext();)
        {
            if (record.Current.Offset < from) continue;
            from = Fill(batches, from, record.Current.Offset);
            using var run = new RecordBatchBuilder(new()
            {
                BaseOffset = from,
                Codec = header.Attributes.Codec,
                TimestampType = header.Attributes.TimestampType,
                IsTransactional = header.Attributes.IsTransactional,
                ProducerId = header.ProducerId,
                ProducerEpoch = header.ProducerEpoch,
                BaseSequence = header.BaseSequence < 0 ? -1 : (int)((header.BaseSequence + (from - header.BaseOffset)) & int.MaxValue),
            });
            run.Append(record.Current);
            for (var ahead = record; ahead.MoveNext() && ahead.Current.Offset == from + run.RecordCount; record = ahead)
                run.Append(ahead.Current);
            batches.Add(run.Build());
            from += run.RecordCount;
        }
        return from;
    }

    private static byte[] ProducerReset(Offset at) =>
        RecordBatchHeader.EmptyBatch(at, at + 1, Epoch.None, RecordBatchHeader.ResetProducerId);

    private static Offset Fill(List<Memory<byte>> batches, Offset from, Offset to)
    {
        to = Offset.Min(to, from + MaxFilled);
        while (from < to)
        {
            var end = Offset.Min(to, from + int.MaxValue);
            batches.Add(RecordBatchHeader.EmptyBatch(from, end, Epoch.None));
            from = end;
        }
        return from;
    }
}
