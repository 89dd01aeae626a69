using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Positions;

internal static partial class Log
{
    [LoggerMessage(3701, LogLevel.Warning,
        "Failed to load or store the position of {Owner} in {Partition}: {Error}; retrying")]
    public static partial void Unavailable(ILogger log, string owner, TopicPartition partition, ErrorCode error);

    [LoggerMessage(3702, LogLevel.Warning,
        "Skipping {Count} offsets of {Partition} below offset {LogStart}: they were deleted before {Owner} had consumed them")]
    public static partial void Deleted(ILogger log, long count, TopicPartition partition, Offset logStart, string owner);

    [LoggerMessage(3703, LogLevel.Error, "Skipping offsets {First} to {Last} of {Partition}, which {Owner} can't read: {Reason}")]
    public static partial void Unreadable(ILogger log, Offset first, Offset last, TopicPartition partition, string owner, string reason);

    [LoggerMessage(3704, LogLevel.Warning,
        "The position of {Owner} was {Offset}, but {Partition} has since been truncated. Continuing at offset {End}")]
    public static partial void Truncated(ILogger log, string owner, Offset offset, TopicPartition partition, Offset end);

    [LoggerMessage(3705, LogLevel.Information,
        "The position of {Owner} in {Partition} was reset or taken over by another leader, or its transaction has ended ({Error})")]
    public static partial void Fenced(ILogger log, string owner, TopicPartition partition, ErrorCode error);
}
