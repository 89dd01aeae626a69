using ActorBroker.Journal.Epochs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>Batches without records, which take the place of offsets that no replica has. Consumers and followers step over them, as they
/// do over the empty batches that compaction leaves.</summary>
internal static class EmptyBatches
{
    /// <summary>Gives up all that recovery has found corrupt or missing, for a log that has no other copy. The caller owns the
    /// log.</summary>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public static void ReplaceDamage(PartitionLog log, long nowMs)
    {
        log.AcknowledgeLostTail();
        LocalRepair.Run(log, needed => For(log, needed), nowMs);
    }

    /// <summary>Returns the batches that replace lost offsets: new markers for the <see cref="LostMarkers"/>, and empty batches.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static byte[] For(PartitionLog log, OffsetRange lost)
    {
        List<byte> bytes = [];
        var aborts = log.Segments.All.Where(segment => lost.Overlaps(new(segment.BaseOffset, segment.EndOffset)))
            .SelectMany(segment => segment.Aborts?.Intact() ?? []).Select(abort => abort.Marker).ToHashSet();
        foreach (var (producer, outcome) in LostMarkers.In(log, lost))
        {
            var at = lost.From;
            while (aborts.Contains(at)) at += 1;
            if (at >= lost.To) break;
            if (at > lost.From) bytes.AddRange(Of(lost with { To = at }, log.Epochs));
            if (outcome is ControlRecordType.Abort) Log.OutcomeLost(log.Logger, log.Directory, producer.OpenTransaction.Value, at.Value);
            bytes.AddRange(Marker(outcome, producer.ProducerId, producer.ProducerEpoch, at, log.Epochs));
            lost = lost with { From = at + 1 };
        }
        if (!lost.IsEmpty) bytes.AddRange(Of(lost, log.Epochs));
        return [.. bytes];
    }

    /// <summary>Returns a marker that replaces a lost one.</summary>
    public static byte[] Marker(ControlRecordType type, long producerId, short producerEpoch, Offset offset, LeaderEpochs epochs)
    {
        var marker = new ControlRecord(type, CoordinatorEpoch: -1).ToBatch(timestampMs: -1, producerId, producerEpoch);
        RecordBatchPatch.AssignOffset(marker, offset, epochs.At(offset));
        return marker;
    }

    /// <summary>Shortens the first of these batches if it is an empty one that begins before an offset. A follower's log may end within the
    /// offsets that its leader has given up.</summary>
    public static ReadOnlyMemory<byte> StartingAt(Offset start, ReadOnlyMemory<byte> batches)
    {
        if (!RecordBatchHeader.TryRead(batches.Span, out var first) || first.BaseOffset >= start || first.NextOffset <= start)
            return batches;
        if (!batches.Span.StartsWith(From(first.BaseOffset))) return batches;
        return (byte[])[.. From(start), .. batches.Span[RecordBatchHeader.SizeBytes..]];

        byte[] From(Offset offset) => RecordBatchHeader.EmptyBatch(offset, first.NextOffset, first.LeaderEpoch);
    }

    /// <summary>Returns one batch for each leader epoch within the range.</summary>
    public static byte[] Of(OffsetRange range, LeaderEpochs epochs)
    {
        List<Offset> starts = [range.From, .. epochs.Entries.Select(e => e.StartOffset).Where(at => at > range.From && at < range.To)];
        var bytes = new byte[starts.Count * RecordBatchHeader.SizeBytes];
        for (var i = 0; i < starts.Count; i++)
        {
            var end = i + 1 < starts.Count ? starts[i + 1] : range.To;
            RecordBatchHeader.EmptyBatch(starts[i], end, epochs.At(starts[i])).CopyTo(bytes, i * RecordBatchHeader.SizeBytes);
        }
        return bytes;
    }
}
