using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Scheduling;

/// <summary>Records that become one batch of their topic.</summary>
internal sealed record DeliveryRound(DeliveryAttempt Attempt, List<RecordCopy> Records)
{
    private const int MaxRecords = 1000;

    /// <summary>The limit for a batch with more than one record, before compression.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>Takes the records that are due, as far as they are copied.</summary>
    /// <param name="dueByMs">Records that are due later stay in the schedule.</param>
    /// <param name="maxBatchBytes">The topic accepts no larger batch.</param>
    /// <param name="isMissing">True if a record that is due is not copied yet.</param>
    /// <returns>Null if no record can be delivered now.</returns>
    public static DeliveryRound? Next(
        Schedule schedule, RecordCopies copies, DeliveryAttempt last, long dueByMs, long nowMs, int maxBatchBytes, out bool isMissing)
    {
        var due = schedule.Take(dueByMs, MaxRecords);
        var sent = ImmutableArray.CreateBuilder<Offset>();
        var dropped = ImmutableArray.CreateBuilder<Offset>();
        var records = new List<RecordCopy>();
        var count = 0;
        var bytes = (long)RecordBatchHeader.SizeBytes;
        isMissing = false;
        for (; count < due.Count; count++)
        {
            var offset = due[count].Offset;
            isMissing = !copies.TryGet(offset, out var copy);
            if (isMissing || (copy is not null && records.Count > 0 && bytes + copy.MaxBytes > Math.Min(MaxBytes, maxBatchBytes))) break;
            copies.Use(offset);
            if (copy is null || schedule.IsCancelled(copy.View.Key, offset))
            {
                dropped.Add(offset);
                continue;
            }
            bytes += copy.MaxBytes;
            sent.Add(offset);
            records.Add(copy);
        }
        foreach (var (offset, dueMs) in due[count..]) schedule.Add(offset, dueMs);
        return count == 0 ? null : new(last.Next(nowMs, sent.ToImmutable(), dropped.ToImmutable()), records);
    }

    /// <summary>Repeats the attempt of an earlier leader, which may have failed before it sent the batch.</summary>
    /// <param name="copies">The copies of all records of the attempt that the log still has.</param>
    public static DeliveryRound Again(DeliveryAttempt attempt, RecordCopies copies)
    {
        var records = new List<RecordCopy>();
        foreach (var offset in attempt.Sent)
            if (copies.TryGet(offset, out var copy) && copy is not null) records.Add(copy);
        return new(attempt, records);
    }

    /// <summary>The batch for the topic. Its timestamp is the time of the delivery, so that the topic's retention starts then.</summary>
    public byte[] ToBatch(CompressionCodec codec)
    {
        using var builder = new RecordBatchBuilder(
            new RecordBatchOptions
            {
                Codec = codec,
                ProducerId = RecordBatchHeader.DelayedProducerId,
                ProducerEpoch = Attempt.Epoch,
                BaseSequence = Attempt.Sequence,
            },
            initialBytes: Records.Sum(static record => record.MaxBytes));
        foreach (var record in Records) builder.Append(record.View);
        var batch = builder.Build();
        RecordBatchPatch.StampLogAppendTime(batch, Attempt.TimestampMs);
        return batch;
    }
}
