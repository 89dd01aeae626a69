using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Shares;

internal static partial class Log
{
    [LoggerMessage(3202, LogLevel.Debug, "Share group {Group} reads {Partition} from offset {Offset} on")]
    public static partial void Started(ILogger log, string group, TopicPartition partition, Offset offset);

    [LoggerMessage(3205, LogLevel.Warning,
        "Share group '{Group}' can't use its dead-letter topic '{Topic}': {Why}. Discarded records are kept until it can")]
    public static partial void NoDeadLetterTopic(ILogger log, string group, string topic, string why);

    [LoggerMessage(3206, LogLevel.Error,
        "Share group '{Group}' gets no new records from {Partition} until some of its {Count} waiting dead letters are stored")]
    public static partial void TooManyDeadLetters(ILogger log, string group, TopicPartition partition, long count);
}
