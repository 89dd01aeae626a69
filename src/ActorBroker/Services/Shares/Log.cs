using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Shares;

internal static partial class Log
{
    [LoggerMessage(3202, LogLevel.Debug, "Share group '{Group}' is reading {Partition} from offset {Offset}")]
    public static partial void Started(ILogger log, string group, TopicPartition partition, Offset offset);

    [LoggerMessage(3205, LogLevel.Warning,
        "Share group '{Group}' can't use its dead-letter topic '{Topic}': {Why}. Discarded records will be kept until the topic is "
        + "available")]
    public static partial void NoDeadLetterTopic(ILogger log, string group, string topic, string why);

    [LoggerMessage(3206, LogLevel.Error,
        "Share group '{Group}' will not receive new records from {Partition} until some of its {Count} pending dead letters are stored")]
    public static partial void TooManyDeadLetters(ILogger log, string group, TopicPartition partition, long count);
}
