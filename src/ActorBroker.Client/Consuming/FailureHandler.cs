using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

/// <summary>The effects of a <see cref="FailurePolicy"/> that all kinds of consumers share: logs, metrics and dead letters. The consumer
/// itself schedules retries and advances its offsets. The class is thread-safe.</summary>
/// <param name="group">The consumer's group, or null if it has none.</param>
/// <param name="send">Stores a record in the topic that it names.</param>
/// <param name="reportStop">Gets the cause when the policy stops the consumer. It is null if the application gets an exception.</param>
internal sealed class FailureHandler(
    FailurePolicy policy, string? group, ILogger log, Func<Record<byte[]>, Task<Stored>> send, Action<Exception>? reportStop = null)
{
    /// <summary>All records fail alike while the dead-letter topic is unavailable, so that is logged only once in this time.</summary>
    private const long UnavailableLogIntervalMs = 60_000;

    /// <summary>The <see cref="Environment.TickCount64"/> before which a failure to store a dead letter is not logged.</summary>
    private long _nextUnavailableLogMs;

    public FailurePolicy Policy => policy;

    /// <summary>Logs and counts a failed attempt.</summary>
    public void Report(Record<byte[]> record, RecordFailure failure)
    {
        var partition = PartitionOf(record);
        ConsumerMetrics.Failed(partition, group, failure.Action);
        switch (failure.Action)
        {
            case FailureAction.Retry:
                var delay = policy.BackoffAfter(failure.Attempts);
                Log.Retrying(log, partition, record.Offset, record.Key, failure.Attempts, delay, failure.Cause.Message);
                break;
            case FailureAction.Skip:
                Log.Skipped(log, partition, record.Offset, record.Key, failure.Attempts, failure.Cause.Message);
                break;
            case FailureAction.Stop:
                Log.Stopping(log, failure.Cause, partition, record.Offset, record.Key, failure.Attempts, group);
                reportStop?.Invoke(failure.Cause);
                break;
        }
    }

    /// <summary>Copies a record to the dead-letter topic.</summary>
    /// <returns>Null if the topic has stored the record. Otherwise the error, and the caller must try again after a backoff.</returns>
    public async Task<Exception?> TryDeadLetterAsync(Record<byte[]> record, RecordFailure failure)
    {
        var partition = PartitionOf(record);
        var topic = policy.DeadLetterTopic ?? throw new InvalidOperationException("The failure policy has no dead-letter topic");
        try
        {
            await send(DeadLetterHeaders.DeadLetterOf(record, topic, group, failure.Attempts, failure.Cause)).ConfigureAwait(false);
        }
        catch (Exception e) // Besides the broker, the application's partitioner and interceptors can fail. The record is kept in any case.
        {
            ConsumerMetrics.DeadLetterFailed(partition, group);
            if (IsUnavailableLogDue()) Log.DeadLetterFailed(log, partition, record.Offset, topic, e.Message);
            return e;
        }
        ConsumerMetrics.DeadLetter(partition, group);
        Log.DeadLettered(log, partition, record.Offset, record.Key, failure.Attempts, topic, failure.Cause.Message);
        return null;
    }

    /// <summary>Logs that a partition makes no progress until this record succeeds.</summary>
    public void ReportBlocked(TopicPartition partition, Record<byte[]> failing) =>
        Log.Blocked(log, partition, group, failing.Offset, failing.Key);

    public void ReportUnblocked(TopicPartition partition) => Log.Unblocked(log, partition, group);

    private static TopicPartition PartitionOf(Record<byte[]> record) => Consumer<byte[]>.PartitionOf(record);

    private bool IsUnavailableLogDue()
    {
        var now = Environment.TickCount64;
        var due = Volatile.Read(ref _nextUnavailableLogMs);
        return now >= due && Interlocked.CompareExchange(ref _nextUnavailableLogMs, now + UnavailableLogIntervalMs, due) == due;
    }
}
