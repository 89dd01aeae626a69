using ActorBroker.Core.Scheduling;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;

namespace ActorBroker.Scheduling;

/// <summary>
/// Appends a producer's batch for a topic with <c>delivery.delay.ms</c> to the partition where records wait, and then answers the producer.
/// The batch goes there whole, also with records that are due at once, so the producer's sequences have no gaps, and the log recognizes a
/// repeated batch.
/// </summary>
/// <remarks>The header's timestamps get another meaning there: the first timestamp is when the broker received the batch, and the maximum
/// is when records without a header are due.</remarks>
internal sealed class WaitingAppend(AppendRequest producer) : AppendRequest(AppendOrigin.Delayed)
{
    /// <summary>Limits a batch, and an uncompressed record, because the scheduler keeps the next records in memory.</summary>
    private const int MaxBytes = 1_048_588;

    /// <summary>An uncompressed batch never has this many records. With more, one small batch could exceed <c>scheduled.records.max</c>
    /// many times over.</summary>
    private const int MaxRecords = 200_000;

    /// <param name="request">The producer's request, which has passed the topic's other rules.</param>
    /// <returns>Null if the batch can't wait. The request is refused then.</returns>
    public static WaitingAppend? Of(AppendRequest request, long nowMs, long delayMs)
    {
        var error = Check(request, nowMs, nowMs + delayMs);
        if (!error.IsNone)
        {
            request.Refused(error);
            return null;
        }
        RecordBatchPatch.SetTimestamps(request.Batch.Span, nowMs, nowMs + delayMs);
        return new(request) { Batch = request.Batch, Acks = request.Acks, Timeout = request.Timeout };
    }

    /// <summary>The records have no offsets in their topic yet, so the producer gets none.</summary>
    protected override void Answered()
    {
        if (Error == ErrorCode.None) producer.Appended(Offset.None, Offset.None);
        // The producer has the right leader. It only has to wait until the other partition has a leader.
        else producer.Refused(Error == ErrorCode.NotLeaderOrFollower ? ErrorCode.NotEnoughReplicas : Error, Message);
    }

    private static BatchError Check(AppendRequest request, long nowMs, long dueMs)
    {
        if (request.Header.Attributes.IsTransactional)
            return new(ErrorCode.InvalidRecord,
                "Topics with delivery.delay.ms do not support transactions.");
        if (request.Batch.Length > MaxBytes || request.Header.RecordCount > MaxRecords)
            return new(ErrorCode.MessageTooLarge,
                $"A batch for a topic with delivery.delay.ms can contain at most {MaxBytes} bytes and {MaxRecords} records.");
        using var records = RecordBatchReader.Open(request.Batch.Span, maxDecompressedBytes: int.MaxValue);
        foreach (var record in records)
        {
            var due = DueTime.Of(record, nowMs, dueMs);
            if (due.Problem is not null) return new(due.Error, due.Problem);
            if (record.Length > MaxBytes)
                return new(ErrorCode.MessageTooLarge, $"A delayed record must not exceed {MaxBytes} bytes uncompressed.");
        }
        return default;
    }
}
