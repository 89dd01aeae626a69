using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Scheduling;

internal static partial class Log
{
    [LoggerMessage(3402, LogLevel.Debug, "{Partition}: {Records} delayed record(s) pending")]
    public static partial void Loaded(ILogger log, TopicPartition partition, int records);

    [LoggerMessage(3403, LogLevel.Warning, "Failed to deliver delayed records to {Partition}: {Error}; retrying")]
    public static partial void NotDelivered(ILogger log, TopicPartition partition, ErrorCode error);

    [LoggerMessage(3404, LogLevel.Error, "{Partition} lost the record at offset {Offset}; it will not be delivered")]
    public static partial void RecordLost(ILogger log, TopicPartition partition, Offset offset);
}
