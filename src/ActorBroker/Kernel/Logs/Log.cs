using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

internal static partial class Log
{
    [LoggerMessage(6001, LogLevel.Warning,
        "{Directory}: the metadata gives this broker no replica of {Partition}; renaming its directory with the suffix -stray. It is kept, "
        + "because it may be the only copy")]
    public static partial void Stray(ILogger log, string directory, TopicPartition partition);

    [LoggerMessage(6013, LogLevel.Information,
        "{Directory}: this replica of {Partition} has been removed; renaming its directory with the suffix -stray, and deleting it in "
        + "{RetentionMs} ms")]
    public static partial void Obsolete(ILogger log, string directory, TopicPartition partition, long retentionMs);

    [LoggerMessage(6011, LogLevel.Warning, "{Partition}: compaction failed; retrying in {Delay}")]
    public static partial void CompactionFailed(ILogger log, Exception cause, TopicPartition partition, TimeSpan delay);

    [LoggerMessage(6012, LogLevel.Warning, "{Directory}: failed to remove leftover compaction files; the broker will retry")]
    public static partial void CleanerFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6010, LogLevel.Information, "{Directory} was not closed cleanly; recovering {Partitions} partition(s)")]
    public static partial void RecoversDirectory(ILogger log, string directory, int partitions);

    [LoggerMessage(6002, LogLevel.Error, "Failed to write the superblock of {Directory}; the broker will retry")]
    public static partial void CheckpointFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6003, LogLevel.Warning, "The files of deleted partitions in {Directory} could not be removed; the broker will retry")]
    public static partial void RemoveFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6004, LogLevel.Error, "{Directory} could not be closed cleanly; its logs will be recovered on the next startup")]
    public static partial void CloseFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6005, LogLevel.Error,
        "Data directory {Directory} has failed: its {Partitions} partitions are offline on this broker. Repair it, then restart the "
        + "broker. The other directories are not affected")]
    public static partial void DirectoryHasFailed(ILogger log, Exception cause, string directory, int partitions);

    [LoggerMessage(6006, LogLevel.Error,
        "Data directory {Directory} can't be used: partitions not found in another directory will remain offline on this broker. Repair it "
        + "or remove it from log.dirs, then restart the broker")]
    public static partial void DirectoryNotOpened(ILogger log, Exception cause, string directory);

    [LoggerMessage(6007, LogLevel.Critical, "All data directories have failed")]
    public static partial void AllFailed(ILogger log);

    [LoggerMessage(6008, LogLevel.Warning,
        "{Directory} failed or was rolled back, and holds an older copy of {Partition} than {Newer}; renaming the older copy with the "
        + "suffix -stray")]
    public static partial void OldCopy(ILogger log, string directory, TopicPartition partition, string newer);

    [LoggerMessage(6009, LogLevel.Warning,
        "{Directory} does not belong to any topic and can't be renamed. Move it elsewhere, or the partitions of a new topic with the same "
        + "name will remain offline")]
    public static partial void RenameStrayFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6040, LogLevel.Warning,
        "The data directory with ID {Id} was replaced or removed. Its partitions will be copied from other replicas")]
    public static partial void DirectoryReplaced(ILogger log, TopicId id);

    [LoggerMessage(6041, LogLevel.Warning,
        "Data directory {Directory} is an older copy of the one that this broker last used. Its partitions will catch up from other "
        + "replicas")]
    public static partial void DirectoryRolledBack(ILogger log, string directory);

    [LoggerMessage(6042, LogLevel.Warning, "Failed to save the generation and the lost replicas in {Directory}; the broker will retry")]
    public static partial void IdentityNotUpdated(ILogger log, Exception cause, string directory);

    [LoggerMessage(6020, LogLevel.Error,
        "No space left in data directory {Directory}. Leadership will move to other brokers where possible; the remaining partitions will "
        + "reject writes. Delete topics, reduce retention or expand the disk, and the broker will recover automatically")]
    public static partial void DirectoryIsFull(ILogger log, string directory);

    [LoggerMessage(6021, LogLevel.Information, "Data directory {Directory} has free space again")]
    public static partial void DirectoryHasRoom(ILogger log, string directory);

    [LoggerMessage(6022, LogLevel.Warning, "Failed to update the space reservation file in {Directory}; the broker will retry")]
    public static partial void ReserveFailed(ILogger log, Exception cause, string directory);

    [LoggerMessage(6030, LogLevel.Information, "Moving {Partition} ({Bytes} bytes) to data directory {Directory}")]
    public static partial void Moves(ILogger log, TopicPartition partition, long bytes, string directory);

    [LoggerMessage(6090, LogLevel.Warning, "Writes or flushes in data directory {Directory} are slow")]
    public static partial void DiskSlow(ILogger log, string directory);

    [LoggerMessage(6091, LogLevel.Error,
        "Data directory {Directory} has stalled: writes or flushes are taking longer than {Threshold} (log.stall.threshold.ms). Leadership "
        + "will move to replicas on faster disks. Check the disk")]
    public static partial void DiskStalled(ILogger log, string directory, TimeSpan threshold);

    [LoggerMessage(6092, LogLevel.Information, "Data directory {Directory} is responsive again")]
    public static partial void DiskRecovered(ILogger log, string directory);

    [LoggerMessage(6031, LogLevel.Error, "{Partition} could not be moved to {Directory}. The move will not be retried")]
    public static partial void MoveFailed(ILogger log, Exception cause, TopicPartition partition, string directory);

    [LoggerMessage(6032, LogLevel.Warning,
        "The unused copy of {Partition} in {Directory} could not be removed. It will be removed on the next startup")]
    public static partial void CopyNotRemoved(ILogger log, Exception cause, TopicPartition partition, string directory);

    [LoggerMessage(4071, LogLevel.Debug,
        "Failed to report partition sizes to the controller; they will be sent with the next report: {Cause}")]
    public static partial void SizesNotReported(ILogger log, string cause);
}
