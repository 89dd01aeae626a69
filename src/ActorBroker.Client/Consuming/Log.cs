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

    [LoggerMessage(12014, LogLevel.Warning, "{Group}: a callback for the group's changes failed")]
    public static partial void CallbackFailed(ILogger logger, Exception cause, string group);

    [LoggerMessage(12013, LogLevel.Warning, "{Group}: a commit failed, so records may be read again: {Reason}")]
    public static partial void CommitFailed(ILogger logger, string group, string reason);
}
