using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Repair;

internal static partial class Log
{
    [LoggerMessage(6101, LogLevel.Warning,
        "{Partition}: repaired the segment with offsets {Offsets}, using {Bytes} replacement bytes; {Remaining} corrupt ranges remain in "
        + "it. Check the health of the disk")]
    public static partial void Repaired(ILogger log, TopicPartition partition, OffsetRange offsets, long bytes, int remaining);

    [LoggerMessage(6102, LogLevel.Information, "{Partition}: can't repair from {Source} at the moment: {Cause}")]
    public static partial void SourceFailed(ILogger log, TopicPartition partition, ILogSource source, string cause);

    [LoggerMessage(6103, LogLevel.Warning, "{Partition}: the repair failed and will be retried")]
    public static partial void RepairFailed(ILogger log, Exception cause, TopicPartition partition);

    [LoggerMessage(6104, LogLevel.Warning, "The scrubber can't verify {Directory}")]
    public static partial void ScrubFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6105, LogLevel.Information, "{Partition}: rewrote the first segment without the deleted records before offset {Start}")]
    public static partial void PrefixDropped(ILogger log, TopicPartition partition, Offset start);

    [LoggerMessage(6106, LogLevel.Warning,
        "{Partition}: applied an accepted loss to the segment with offsets {Offsets}. Consumers skip the lost records; {Remaining} corrupt "
        + "ranges remain in it")]
    public static partial void LossApplied(ILogger log, TopicPartition partition, OffsetRange offsets, int remaining);
}
