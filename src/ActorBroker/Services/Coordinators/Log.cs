using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

internal static partial class Log
{
    [LoggerMessage(3002, LogLevel.Debug, "The coordinator of {Partition} has recovered from {Records} records")]
    public static partial void Loaded(ILogger log, long records, TopicPartition partition);

    [LoggerMessage(3003, LogLevel.Error, "{Partition} can't be loaded by its coordinator. The broker tries again")]
    public static partial void LoadFailed(ILogger log, Exception cause, TopicPartition partition);

    [LoggerMessage(3006, LogLevel.Warning, "The coordinator of {Partition} loads its state again, because a write has ended with {Error}")]
    public static partial void UnknownOutcome(ILogger log, TopicPartition partition, ErrorCode error);

    [LoggerMessage(3004, LogLevel.Error, "The record at offset {Offset} of {Partition} is malformed and ignored")]
    public static partial void UnreadableRecord(ILogger log, Exception cause, TopicPartition partition, Offset offset);
}
