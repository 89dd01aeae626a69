using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

internal static partial class Log
{
    [LoggerMessage(12001, LogLevel.Debug, "Fetch from broker {Leader} failed; retrying: {Reason}")]
    public static partial void FetchFailed(ILogger logger, BrokerId leader, string reason);

    [LoggerMessage(
        12002, LogLevel.Warning, "The consumer's starting offsets are not available yet; retrying: {Reason}")]
    public static partial void LookupFailed(ILogger logger, string reason);

    [LoggerMessage(12003, LogLevel.Debug, "Metadata request failed; retrying: {Reason}")]
    public static partial void RefreshFailed(ILogger logger, string reason);

    [LoggerMessage(12004, LogLevel.Warning, "The position in {Partition} is out of range; resetting to {Reset}")]
    public static partial void OutOfRange(ILogger logger, TopicPartition partition, OffsetReset reset);

    [LoggerMessage(12005, LogLevel.Warning,
        "{Partition} lost records that this consumer had already read, because a replica without them was elected leader. Resuming at the "
        + "offset where the logs diverge")]
    public static partial void Truncated(ILogger logger, TopicPartition partition);

    [LoggerMessage(12016, LogLevel.Warning,
        "The broker can't read the next records of {Partition}; retrying. If this persists, run 'actorbroker cluster status'")]
    public static partial void StorageError(ILogger logger, TopicPartition partition);

    [LoggerMessage(12006, LogLevel.Information, "{Group}: assigned {Partitions}")]
    public static partial void Assigned(ILogger logger, string group, string partitions);

    [LoggerMessage(12007, LogLevel.Information, "{Group}: released {Partitions}")]
    public static partial void Released(ILogger logger, string group, string partitions);

    [LoggerMessage(12008, LogLevel.Warning, "{Group}: lost {Partitions}. Other members may read the same records again")]
    public static partial void Lost(ILogger logger, string group, string partitions);

    [LoggerMessage(12009, LogLevel.Warning, "{Group}: this member was removed from the group; rejoining: {Reason}")]
    public static partial void Removed(ILogger logger, string group, string reason);

    [LoggerMessage(12010, LogLevel.Debug, "{Group}: heartbeat failed; retrying: {Reason}")]
    public static partial void HeartbeatFailed(ILogger logger, string group, string reason);

    [LoggerMessage(12011, LogLevel.Warning,
        "{Group}: leaving the group because the application did not {Stuck} within max.poll.interval.ms = {Limit}. The consumer will "
        + "rejoin when the application resumes")]
    public static partial void Stuck(ILogger logger, string group, string stuck, TimeSpan limit);

    [LoggerMessage(
        12012, LogLevel.Warning, "{Group}: failed to leave the group; this member will be removed when its session times out: {Reason}")]
    public static partial void LeaveFailed(ILogger logger, string group, string reason);

    [LoggerMessage(12015, LogLevel.Warning, "{Group}: releasing unreadable records: {Reason}")]
    public static partial void Unreadable(ILogger logger, string group, string reason);

    [LoggerMessage(12030, LogLevel.Warning,
        "{Partition} at offset {Offset}, key {Key}: attempt {Attempt} failed; retrying in {Delay}: {Reason}")]
    public static partial void Retrying(
        ILogger logger, TopicPartition partition, long offset, RecordKey? key, int attempt, TimeSpan delay, string reason);

    [LoggerMessage(12031, LogLevel.Warning,
        "{Partition} at offset {Offset}, key {Key}: attempt {Attempt} failed; skipping the record: {Reason}")]
    public static partial void Skipped(ILogger logger, TopicPartition partition, long offset, RecordKey? key, int attempt, string reason);

    [LoggerMessage(12032, LogLevel.Error,
        "{Partition} at offset {Offset}, key {Key}: attempt {Attempt} failed; stopping the consumer of group '{Group}'")]
    public static partial void Stopping(
        ILogger logger, Exception cause, TopicPartition partition, long offset, RecordKey? key, int attempt, string? group);

    [LoggerMessage(12033, LogLevel.Error,
        "{Partition} at offset {Offset}, key {Key}: attempt {Attempt} failed; copied the record to dead-letter topic '{Topic}': {Reason}")]
    public static partial void DeadLettered(
        ILogger logger, TopicPartition partition, long offset, RecordKey? key, int attempt, string topic, string reason);

    [LoggerMessage(12034, LogLevel.Warning,
        "{Partition} at offset {Offset}: dead-letter topic '{Topic}' is unavailable; keeping the record and retrying: {Reason}")]
    public static partial void DeadLetterFailed(ILogger logger, TopicPartition partition, long offset, string topic, string reason);

    [LoggerMessage(12035, LogLevel.Warning,
        "{Partition} is blocked in group '{Group}' by a failing record at offset {Offset}, key {Key}. "
        + "Fix the cause, or set a FailurePolicy that dead-letters or skips such records")]
    public static partial void Blocked(ILogger logger, TopicPartition partition, string? group, long offset, RecordKey? key);

    [LoggerMessage(12036, LogLevel.Information, "{Partition} is no longer blocked by a failing record in group '{Group}'")]
    public static partial void Unblocked(ILogger logger, TopicPartition partition, string? group);

    [LoggerMessage(12037, LogLevel.Warning,
        "The workers for topic '{Topic}' in share group '{Group}' are blocked: {Failing} failing records have filled the retry "
        + "buffer (MaxWaitingRecords) and are holding every worker. Fix the cause, or set a FailurePolicy that dead-letters or skips "
        + "such records")]
    public static partial void ShareBlocked(ILogger logger, string topic, string group, int failing);

    [LoggerMessage(12038, LogLevel.Information, "The workers for topic '{Topic}' in share group '{Group}' are no longer blocked")]
    public static partial void ShareUnblocked(ILogger logger, string topic, string group);

    [LoggerMessage(12014, LogLevel.Warning, "{Group}: a rebalance callback failed")]
    public static partial void CallbackFailed(ILogger logger, Exception cause, string group);

    [LoggerMessage(12013, LogLevel.Warning, "{Group}: a commit failed, so records may be read again: {Reason}")]
    public static partial void CommitFailed(ILogger logger, string group, string reason);
}
