using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Shares;

internal static partial class Log
{
    [LoggerMessage(3202, LogLevel.Debug, "Share group {Group} reads {Partition} from offset {Offset} on")]
    public static partial void Started(ILogger log, string group, TopicPartition partition, Offset offset);

    [LoggerMessage(3203, LogLevel.Warning,
        "The deliveries of {Partition} to share group {Group} can't be stored: {Error}. The broker tries again")]
    public static partial void WriteFailed(ILogger log, TopicPartition partition, string group, ErrorCode error);

    [LoggerMessage(3205, LogLevel.Warning,
        "The records that share group {Group} gives up will be lost, because its dead-letter topic {Topic} can't be used: {Why}")]
    public static partial void NoDeadLetterTopic(ILogger log, string group, string topic, string why);

    [LoggerMessage(3204, LogLevel.Warning,
        "The records {First} to {Last} of {Partition}, which share group {Group} has given up, are not in its dead-letter topic "
        + "{Topic}: {Why}")]
    public static partial void NoDeadLetters(
        ILogger log, TopicPartition partition, Offset first, Offset last, string group, string topic, string why);
}
