using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Configuration;

/// <summary>The data directories, and the values that follow from several configs of the background work on all logs.</summary>
internal sealed record LogOptions(ImmutableArray<string> Directories, BrokerSettings Settings)
{
    private const int MinDiskThreads = 4;

    /// <summary>The memory that the process may use. Compaction takes at most an eighth of it.</summary>
    public long AvailableBytes { get; init; } = long.MaxValue;

    /// <summary>One pass over all logs applies retention, flushes, and expires producers, at the shortest of their intervals.</summary>
    public TimeSpan MaintenanceInterval =>
        Shortest(BrokerConfigs.LogRetentionCheckInterval, BrokerConfigs.LogFlushSchedulerInterval,
            BrokerConfigs.ProducerIdExpirationCheckInterval);

    /// <summary>A superblock is saved at this interval if an offset of a log has changed.</summary>
    public TimeSpan CheckpointInterval => BrokerConfigs.ReplicaHighWatermarkCheckpointInterval.Of(Settings);

    /// <summary>A superblock is rewritten at this interval even if nothing has changed.</summary>
    public TimeSpan ProbeInterval =>
        Shortest(BrokerConfigs.LogFlushOffsetCheckpointInterval, BrokerConfigs.LogFlushStartOffsetCheckpointInterval);

    /// <summary>The folders of deleted partitions stay on disk for at least this time.</summary>
    public TimeSpan DeleteDelay =>
        TimeSpan.FromMilliseconds(Math.Clamp(TopicConfigs.FileDeleteDelayMs.Of(TopicSettings.AtStart(Settings)), 1000, int.MaxValue));

    /// <summary>The options of compaction, or null if logs are not compacted.</summary>
    public CleanerOptions? Cleaner => !BrokerConfigs.LogCleanerEnable.Of(Settings) ? null : new(
        CleanerBackoffAt(MetadataImage.Empty),
        Math.Min(BrokerConfigs.LogCleanerDedupeBufferSize.Of(Settings), AvailableBytes / 8) / Directories.Length,
        BrokerConfigs.LogCleanerIoMaxBytesPerSecond.Of(Settings) is { } rate ? (long)Math.Min(rate, long.MaxValue) : long.MaxValue);

    /// <inheritdoc cref="CleanerOptions.Backoff"/>
    public TimeSpan CleanerBackoffAt(MetadataImage image) =>
        BrokerConfigs.LogCleanerBackoff.Of(image, new(BrokerConfigs.Id.Of(Settings)), Settings);

    /// <summary>The number of threads for one data directory.</summary>
    internal int ThreadsPerDirectory =>
        Math.Max(MinDiskThreads / Directories.Length, BrokerConfigs.NumRecoveryThreadsPerDataDir.Of(Settings));

    internal static LogOptions From(BrokerSettings settings, Action<string, string> problem)
    {
        var key = settings[BrokerConfigs.LogDirs] is null ? BrokerConfigs.LogDir.Name : BrokerConfigs.LogDirs.Name;
        var directories = ConfigRule.Elements(settings[key] ?? "");
        if (directories.Length == 0) problem(key, "must list at least one directory.");
        // A properties file turns C:\data into C:data, which is relative to the current directory.
        if (OperatingSystem.IsWindows() && directories.Any(path => path is [_, ':', ..] && !Path.IsPathFullyQualified(path)))
            problem(key, "has no separator after the drive letter. Use forward slashes, as in C:/data.");
        if (directories.Select(Path.GetFullPath).Distinct().Count() < directories.Length) problem(key,
            "lists the same directory more than once.");
        return new LogOptions([.. directories], settings);
    }

    private TimeSpan Shortest(params BrokerKey<TimeSpan>[] keys) => keys.Min(key => key.Of(Settings));
}

/// <summary>The options of log compaction.</summary>
/// <param name="Backoff">The time between two searches for logs to compact. It can change while the broker runs.</param>
/// <param name="KeyBytes">The memory for the keys of one log, in bytes.</param>
/// <param name="BytesPerSecond">The I/O limit for all data directories together. <see cref="long.MaxValue"/> means no limit.</param>
internal sealed record CleanerOptions(TimeSpan Backoff, long KeyBytes, long BytesPerSecond);
