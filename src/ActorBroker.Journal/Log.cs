using ActorBroker.Journal.Integrity;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal;

internal static partial class Log
{
    [LoggerMessage(1001, LogLevel.Debug, "{Directory}: new segment at offset {BaseOffset}")]
    public static partial void Rolled(ILogger logger, string directory, long baseOffset);

    [LoggerMessage(1002, LogLevel.Error,
        "{Directory} is offline until it is reopened: a write or flush failed, leaving the on-disk state unknown")]
    public static partial void Offline(ILogger logger, Exception cause, string directory);

    [LoggerMessage(1003, LogLevel.Warning, "{File}: truncating at offset {LogEnd}, because no intact batch continues the log there")]
    public static partial void TailTruncated(ILogger logger, string file, long logEnd);

    [LoggerMessage(1005, LogLevel.Warning, "{File} is corrupt or incomplete; rebuilding it from the batches")]
    public static partial void Rebuilds(ILogger logger, string file);

    [LoggerMessage(1006, LogLevel.Information, "{File}: removed because it is not part of the log")]
    public static partial void FileRemoved(ILogger logger, string file);

    [LoggerMessage(1007, LogLevel.Warning, "{Directory}: a copy of the manifest is corrupt or outdated; rewriting it from {Source}")]
    public static partial void ManifestDamaged(ILogger logger, string directory, string source);

    [LoggerMessage(1008, LogLevel.Error,
        "{Directory}: the records from offset {LogEnd} up to {Flushed} are lost. They were flushed before the last shutdown, so files have "
        + "since been removed or corrupted")]
    public static partial void FlushedIsLost(ILogger logger, string directory, long logEnd, long flushed);

    [LoggerMessage(1010, LogLevel.Warning, "{File} is corrupt; {Instead}")]
    public static partial void CheckpointDamaged(ILogger logger, string file, string instead);

    [LoggerMessage(1011, LogLevel.Information,
        "{Directory}: deleted {Count} segment(s) ({Reason}); the log now starts at offset {LogStart}")]
    public static partial void Retained(ILogger logger, string directory, int count, string reason, long logStart);

    [LoggerMessage(1012, LogLevel.Information, "{Directory}: truncated to offset {LogEnd}")]
    public static partial void Truncated(ILogger logger, string directory, long logEnd);

    [LoggerMessage(1013, LogLevel.Warning, "{Directory}: {Doing} failed")]
    public static partial void MaintenanceFailed(ILogger logger, Exception cause, string directory, string doing);

    [LoggerMessage(1014, LogLevel.Error,
        "{Path}: offsets {Offsets} are corrupt or missing. They will not be served until they are repaired")]
    public static partial void Corrupt(ILogger logger, string path, OffsetRange offsets);

    [LoggerMessage(1016, LogLevel.Warning, "{Directory}: saved the discarded records starting at offset {From} in {Folder}")]
    public static partial void Quarantined(ILogger logger, string directory, long from, string folder);

    [LoggerMessage(1015, LogLevel.Debug, "{File}: compacted {Segments} segments from {Before} to {After} bytes")]
    public static partial void Compacted(ILogger logger, string file, int segments, long before, long after);

    [LoggerMessage(1030, LogLevel.Information, "The directory of partition {Partition} will be renamed or removed later: {Cause}")]
    public static partial void ChangeDeferred(ILogger logger, string partition, string cause);

    [LoggerMessage(1041, LogLevel.Warning,
        "Other users may be able to read {Count} logs in {Directory}. Make this process's user their owner, on a disk with permissions")]
    public static partial void LogsStayReadable(ILogger logger, int count, string directory);

    [LoggerMessage(1060, LogLevel.Warning,
        "Both copies of the superblock in {Directory} are corrupt or missing; rebuilding it from meta.properties and the logs")]
    public static partial void SuperblockLost(ILogger logger, string directory);

    [LoggerMessage(1061, LogLevel.Warning, "A copy of the superblock in {Directory} is corrupt or missing; writing it again")]
    public static partial void SuperblockRepaired(ILogger logger, string directory);

    [LoggerMessage(1070, LogLevel.Information,
        "Converting {Directory} from the format of an earlier release. This reads all records of its {Partitions} partition(s)")]
    public static partial void Converting(ILogger logger, string directory, int partitions);

    [LoggerMessage(1071, LogLevel.Information, "Converting {Directory}: {Percent}% done")]
    public static partial void ConversionProgress(ILogger logger, string directory, long percent);

    [LoggerMessage(1072, LogLevel.Information, "{Directory} now has the current format")]
    public static partial void Converted(ILogger logger, string directory);

    [LoggerMessage(1073, LogLevel.Warning, "{File} is corrupt; converting the directory without it")]
    public static partial void OldFileCorrupt(ILogger logger, string file);

    [LoggerMessage(1017, LogLevel.Warning,
        "{File} is corrupt before the log start. These records are deleted, so nothing is lost. Check the health of the disk")]
    public static partial void CorruptPrefix(ILogger logger, string file);

    [LoggerMessage(1018, LogLevel.Information,
        "{Directory}: lowered the log start to offset {Start}, because the leader still has these records. They count as corrupt until "
        + "they have been copied")]
    public static partial void StartLowered(ILogger logger, string directory, long start);

    [LoggerMessage(1019, LogLevel.Error,
        "{Directory} contained segments of another partition or of a deleted topic. They have been moved to {Stray}")]
    public static partial void ForeignSegments(ILogger logger, string directory, string stray);

    [LoggerMessage(1020, LogLevel.Warning,
        "{Directory}: the lost offsets may have included the abort marker of the transaction that begins at offset {First}. Its records "
        + "before offset {Marker} now count as aborted, even if it was committed")]
    public static partial void OutcomeLost(ILogger logger, string directory, long first, long marker);
}
