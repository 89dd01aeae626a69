using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Appending;

internal static partial class Log
{
    [LoggerMessage(7008, LogLevel.Error, "A batch for {Partition} is refused, because the broker failed to check it")]
    public static partial void BatchFailed(ILogger log, Exception cause, TopicPartition partition);
}
