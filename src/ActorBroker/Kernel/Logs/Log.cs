using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

internal static partial class Log
{
    [LoggerMessage(6001, LogLevel.Warning,
        "{Directory}: partition {Partition} is stray, as no topic has it; the folder is renamed to end in -stray")]
    public static partial void Stray(ILogger log, string directory, TopicPartition partition);

    [LoggerMessage(6011, LogLevel.Warning, "{Partition}: compaction failed. The broker tries again after {Delay}")]
    public static partial void CompactionFailed(ILogger log, Exception cause, TopicPartition partition, TimeSpan delay);

    [LoggerMessage(6012, LogLevel.Warning, "{Directory}: unused files of a compaction could not be removed; the broker will retry")]
    public static partial void CleanerFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6010, LogLevel.Information, "{Directory} was not closed cleanly; its {Partitions} partitions are recovered")]
    public static partial void RecoversDirectory(ILogger log, string directory, int partitions);

    [LoggerMessage(6002, LogLevel.Error, "The checkpoints of {Directory} could not be written; recovery after a crash takes longer")]
    public static partial void CheckpointFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6003, LogLevel.Warning, "The files of deleted partitions in {Directory} could not be removed; the broker will retry")]
    public static partial void RemoveFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6004, LogLevel.Error, "{Directory} could not be closed cleanly; the next start recovers its logs")]
    public static partial void CloseFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6005, LogLevel.Error,
        "Data directory {Directory} has failed: its {Partitions} partitions are offline on this broker. Repair it, "
        + "then restart the broker. The other directories still work")]
    public static partial void DirectoryHasFailed(ILogger log, Exception cause, string directory, int partitions);

    [LoggerMessage(6006, LogLevel.Error,
        "Data directory {Directory} can't be used: partitions that are in no other directory stay offline on this broker. "
        + "Repair it or remove it from log.dirs, then restart the broker")]
    public static partial void DirectoryNotOpened(ILogger log, Exception cause, string directory);

    [LoggerMessage(6007, LogLevel.Critical, "All data directories have failed")]
    public static partial void AllFailed(ILogger log);

    [LoggerMessage(6008, LogLevel.Warning,
        "{Directory} has failed before and has an older copy of {Partition} than {Newer}; the older copy is renamed to end in -stray")]
    public static partial void OldCopy(ILogger log, string directory, TopicPartition partition, string newer);

    [LoggerMessage(6009, LogLevel.Warning,
        "{Directory} belongs to no topic and can't be renamed. Move it away, or partitions of a new topic with that name stay offline")]
    public static partial void RenameStrayFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6040, LogLevel.Warning,
        "The data directory with id {Id} was replaced or removed. Its partitions are copied from their other replicas")]
    public static partial void DirectoryReplaced(ILogger log, TopicId id);

    [LoggerMessage(6041, LogLevel.Warning,
        "Data directory {Directory} is an older copy of the one that this broker last used. Its partitions catch up from their other "
        + "replicas")]
    public static partial void DirectoryRolledBack(ILogger log, string directory);

    [LoggerMessage(6042, LogLevel.Warning, "The files by which {Directory} detects a rollback could not be read or written")]
    public static partial void IdentityNotUpdated(ILogger log, Exception cause, string directory);

    [LoggerMessage(6020, LogLevel.Error,
        "No space left in data directory {Directory}. Replicas on other brokers lead its partitions; those without such a replica refuse "
        + "producers. Delete topics, lower their retention or enlarge the disk: the broker then recovers by itself")]
    public static partial void DirectoryIsFull(ILogger log, string directory);

    [LoggerMessage(6021, LogLevel.Information, "Data directory {Directory} has room again")]
    public static partial void DirectoryHasRoom(ILogger log, string directory);

    [LoggerMessage(6022, LogLevel.Warning, "The file that reserves room in {Directory} could not be changed; the broker will retry")]
    public static partial void ReserveFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6030, LogLevel.Information, "{Partition} with {Bytes} bytes moves to data directory {Directory}")]
    public static partial void Moves(ILogger log, TopicPartition partition, long bytes, string directory);

    [LoggerMessage(6090, LogLevel.Warning, "Writes or flushes in data directory {Directory} are slow")]
    public static partial void DiskSlow(ILogger log, string directory);

    [LoggerMessage(6091, LogLevel.Error,
        "Data directory {Directory} has stalled: writes or flushes take longer than {Threshold} (log.stall.threshold.ms). "
        + "Replicas with faster disks take over its leaders. Check the disk")]
    public static partial void DiskStalled(ILogger log, string directory, TimeSpan threshold);

    [LoggerMessage(6092, LogLevel.Information, "Data directory {Directory} is responsive again")]
    public static partial void DiskRecovered(ILogger log, string directory);

    [LoggerMessage(6031, LogLevel.Error, "{Partition} could not be moved to {Directory}. The move is not repeated")]
    public static partial void MoveFailed(ILogger log, Exception cause, TopicPartition partition, string directory);

    [LoggerMessage(6032, LogLevel.Warning, "The unused copy of {Partition} in {Directory} could not be removed. The next start removes it")]
    public static partial void CopyNotRemoved(ILogger log, Exception cause, TopicPartition partition, string directory);

    [LoggerMessage(4071, LogLevel.Debug, "The controller did not get the sizes of the partitions. The next report follows: {Cause}")]
    public static partial void SizesNotReported(ILogger log, string cause);
}
