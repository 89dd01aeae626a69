using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Appending;

internal static partial class Log
{
    [LoggerMessage(7008, LogLevel.Error, "Rejected a batch for {Partition} because of an internal error during validation")]
    public static partial void BatchFailed(ILogger log, Exception cause, TopicPartition partition);
}
