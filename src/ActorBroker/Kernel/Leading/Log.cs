using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Leading;

internal static partial class Log
{
    [LoggerMessage(
        3401, LogLevel.Error, "An actor of {Runner} for {Partition} has failed. The broker starts another one, which reads the log again")]
    public static partial void Failed(ILogger log, Exception cause, string runner, TopicPartition? partition);
}
