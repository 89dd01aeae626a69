using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

internal static partial class Log
{
    [LoggerMessage(3002, LogLevel.Debug, "The coordinator for {Partition} loaded its state from {Records} record(s)")]
    public static partial void Loaded(ILogger log, long records, TopicPartition partition);

    [LoggerMessage(3003, LogLevel.Error, "The coordinator failed to load {Partition}; retrying")]
    public static partial void LoadFailed(ILogger log, Exception cause, TopicPartition partition);

    [LoggerMessage(3006, LogLevel.Warning, "The coordinator for {Partition} is reloading its state because a write failed with {Error}")]
    public static partial void UnknownOutcome(ILogger log, TopicPartition partition, ErrorCode error);

    [LoggerMessage(3004, LogLevel.Error, "Ignoring a malformed record at offset {Offset} of {Partition}")]
    public static partial void UnreadableRecord(ILogger log, Exception cause, TopicPartition partition, Offset offset);
}
