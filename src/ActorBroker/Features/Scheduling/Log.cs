using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Scheduling;

internal static partial class Log
{
    [LoggerMessage(3402, LogLevel.Debug, "{Partition}: {Records} records wait")]
    public static partial void Loaded(ILogger log, TopicPartition partition, int records);

    [LoggerMessage(3403, LogLevel.Warning, "Records can't be delivered to {Partition}: {Error}. The broker tries again")]
    public static partial void NotDelivered(ILogger log, TopicPartition partition, ErrorCode error);

    [LoggerMessage(3404, LogLevel.Error, "{Partition} has lost the record at offset {Offset}, which is not delivered")]
    public static partial void RecordLost(ILogger log, TopicPartition partition, Offset offset);
}
