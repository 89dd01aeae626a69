using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

internal static partial class Log
{
    [LoggerMessage(12001, LogLevel.Debug, "A fetch from broker {Leader} failed and is repeated: {Reason}")]
    public static partial void FetchFailed(ILogger logger, BrokerId leader, string reason);

    [LoggerMessage(
        12002, LogLevel.Warning, "The offsets where the consumer starts are not available yet, and are requested again: {Reason}")]
    public static partial void LookupFailed(ILogger logger, string reason);

    [LoggerMessage(12003, LogLevel.Debug, "The request for metadata failed and is repeated: {Reason}")]
    public static partial void RefreshFailed(ILogger logger, string reason);

    [LoggerMessage(12004, LogLevel.Warning, "The position of {Partition} is outside of its log. The consumer continues at {Reset}")]
    public static partial void OutOfRange(ILogger logger, TopicPartition partition, OffsetReset reset);

    [LoggerMessage(12005, LogLevel.Warning,
        "{Partition} has lost records that this consumer has read: a leader without them was elected. "
        + "The consumer continues where the logs diverge")]
    public static partial void Truncated(ILogger logger, TopicPartition partition);

    [LoggerMessage(12006, LogLevel.Information, "{Group}: assigned {Partitions}")]
    public static partial void Assigned(ILogger logger, string group, string partitions);

    [LoggerMessage(12007, LogLevel.Information, "{Group}: released {Partitions}")]
    public static partial void Released(ILogger logger, string group, string partitions);

    [LoggerMessage(12008, LogLevel.Warning, "{Group}: lost {Partitions}. Other members may read the same records again")]
    public static partial void Lost(ILogger logger, string group, string partitions);

    [LoggerMessage(12009, LogLevel.Warning, "{Group}: the group has removed this member, which joins again: {Reason}")]
    public static partial void Removed(ILogger logger, string group, string reason);

    [LoggerMessage(12010, LogLevel.Debug, "{Group}: a heartbeat failed and is repeated: {Reason}")]
    public static partial void HeartbeatFailed(ILogger logger, string group, string reason);

    [LoggerMessage(12011, LogLevel.Warning,
        "{Group}: this member leaves the group, because the application did not {Stuck} within max.poll.interval.ms = {Limit}. "
        + "It joins again when the application does so")]
    public static partial void Stuck(ILogger logger, string group, string stuck, TimeSpan limit);

    [LoggerMessage(
        12012, LogLevel.Warning, "{Group}: the member could not leave the group, which waits for the end of its session: {Reason}")]
    public static partial void LeaveFailed(ILogger logger, string group, string reason);

    [LoggerMessage(12015, LogLevel.Warning, "{Group}: the member releases records that it can't read: {Reason}")]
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
        "{Partition} is paused in group '{Group}' behind the failing record at offset {Offset}, key {Key}. "
        + "Fix the cause, or set a FailurePolicy that dead-letters or skips such records")]
    public static partial void Blocked(ILogger logger, TopicPartition partition, string? group, long offset, RecordKey? key);

    [LoggerMessage(12036, LogLevel.Information, "{Partition} is no longer paused behind a failing record in group '{Group}'")]
    public static partial void Unblocked(ILogger logger, TopicPartition partition, string? group);

    [LoggerMessage(12037, LogLevel.Warning,
        "The workers of topic '{Topic}' in share group '{Group}' are blocked: {Failing} failing records occupy all workers and "
        + "MaxWaitingRecords. Fix the cause, or set a FailurePolicy that dead-letters or skips such records")]
    public static partial void ShareBlocked(ILogger logger, string topic, string group, int failing);

    [LoggerMessage(12038, LogLevel.Information, "The workers of topic '{Topic}' in share group '{Group}' are no longer blocked")]
    public static partial void ShareUnblocked(ILogger logger, string topic, string group);

    [LoggerMessage(12014, LogLevel.Warning, "{Group}: a callback for the group's changes failed")]
    public static partial void CallbackFailed(ILogger logger, Exception cause, string group);

    [LoggerMessage(12013, LogLevel.Warning, "{Group}: a commit failed, so records may be read again: {Reason}")]
    public static partial void CommitFailed(ILogger logger, string group, string reason);
}
