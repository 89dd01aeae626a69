using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Leading;

internal static partial class Log
{
    [LoggerMessage(
        3401, LogLevel.Error, "The {Runner} actor for {Partition} has failed; restarting it from the log")]
    public static partial void Failed(ILogger log, Exception cause, string runner, TopicPartition? partition);
}
