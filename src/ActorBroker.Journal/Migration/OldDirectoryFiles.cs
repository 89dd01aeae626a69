using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;
using static ActorBroker.Journal.Migration.SmallFiles;

namespace ActorBroker.Journal.Migration;

/// <summary>The files in which earlier releases kept what the superblock now has.</summary>
internal sealed record OldDirectoryFiles
{
    private const string CleanShutdown = ".kafka_cleanshutdown";
    private const string BootId = ".boot-id";
    private const string GenerationFile = "generation";
    private const string RecoveryPoints = "recovery-point-offset-checkpoint";
    private const string HighWatermarks = "replication-offset-checkpoint";
    private const string LogStarts = "log-start-offset-checkpoint";
    private const string Cleaned = "cleaner-offset-checkpoint";
    private const string Removed = "removed-tombstones-offset-checkpoint";

    /// <summary>Its offsets are always 0.</summary>
    private const string NewerCopiesFile = "newer-copies-checkpoint";

    /// <summary>It has a topic ID for each name, and the kind of a fault for each offset.</summary>
    private const string LossesFile = "lost-replicas-checkpoint";

    private static readonly string[] Names =
    [
        CleanShutdown, GenerationFile, RecoveryPoints, HighWatermarks, LogStarts, Cleaned, Removed, NewerCopiesFile, LossesFile,
        BootId, "scrub-checkpoint",
    ];

    /// <inheritdoc cref="Superblock.Generation"/>
    public required long? Generation { get; init; }

    /// <inheritdoc cref="Superblock.ClosedInEpoch"/>
    public required long? ClosedInEpoch { get; init; }

    /// <summary>True if the machine has not restarted since the logs were last recovered, so only their very last write can be
    /// torn.</summary>
    public bool IsSameBoot { get; private init; }

    /// <summary>True if a checksum covers the log starts in <see cref="Offsets"/>.</summary>
    public bool AreStartsVerified { get; private init; }

    public required IReadOnlyDictionary<TopicPartition, OldOffsets> Offsets { get; init; }

    public required IReadOnlySet<TopicPartition> NewerCopies { get; init; }

    public required ImmutableDictionary<LostReplica, short> Losses { get; init; }

    /// <summary>A corrupt file is logged, and counts as empty.</summary>
    public static OldDirectoryFiles Read(ILogFileSystem files, string directory, ILogger logger)
    {
        var flushed = ReadOffsets(RecoveryPoints);
        var committed = ReadOffsets(HighWatermarks);
        var starts = ReadOffsets(LogStarts);
        var cleaned = ReadOffsets(Cleaned);
        var removed = ReadOffsets(Removed);
        var losses = ImmutableDictionary.CreateBuilder<LostReplica, short>();
        foreach (var (key, kind) in ReadOffsets(LossesFile))
            if (TopicId.TryParse(key.Topic, out var topic))
                losses[new(topic, key.Partition)] = (short)kind.Value;
        return new()
        {
            Generation = TextOf(files, PathOf(GenerationFile)).Split('\n') is [var number, var copy, ""] && number == copy
                ? NumberOf(number)
                : null,
            ClosedInEpoch = files.FileExists(PathOf(CleanShutdown)) ? EpochIn(BytesOf(files, PathOf(CleanShutdown))) : null,
            IsSameBoot = files.BootId == TextOf(files, PathOf(BootId)),
            AreStartsVerified = OldCheckpointText.HasChecksum(files, PathOf(LogStarts)),
            Offsets = new[] { flushed, committed, starts, cleaned, removed }.SelectMany(file => file.Keys).Distinct().ToDictionary(
                partition => partition,
                partition => new OldOffsets(
                    flushed.TryGetValue(partition, out var point) ? point : null, committed.GetValueOrDefault(partition),
                    starts.GetValueOrDefault(partition), cleaned.GetValueOrDefault(partition), removed.GetValueOrDefault(partition))),
            NewerCopies = ReadOffsets(NewerCopiesFile).Keys.ToHashSet(),
            Losses = losses.ToImmutable(),
        };

        string PathOf(string name) => Path.Combine(directory, name);

        Dictionary<TopicPartition, Offset> ReadOffsets(string name)
        {
            var offsets = OldCheckpointText.ReadOffsets(files, PathOf(name));
            if (offsets is null && files.FileExists(PathOf(name))) Log.OldFileCorrupt(logger, PathOf(name));
            return offsets ?? [];
        }
    }

    public static void Delete(ILogFileSystem files, string directory)
    {
        foreach (var name in files.FileNames(directory).ToList())
            if (Names.Any(old => name == old || name == old + WholeFile.Temporary))
                files.DeleteFile(Path.Combine(directory, name));
    }

    /// <summary>Replaces all files. The caller flushes the directory.</summary>
    public void Write(ILogFileSystem files, string directory)
    {
        Delete(files, directory);
        WriteOffsets(RecoveryPoints, offsets => offsets.RecoveryPoint);
        WriteOffsets(HighWatermarks, offsets => offsets.HighWatermark);
        WriteOffsets(LogStarts, offsets => offsets.LogStart);
        WriteOffsets(Cleaned, offsets => offsets.CleanedUpTo);
        WriteOffsets(Removed, offsets => offsets.RemovedBelow);
        OldCheckpointText.WriteOffsets(files, PathOf(NewerCopiesFile), NewerCopies.Select(key => KeyValuePair.Create(key, Offset.Zero)));
        OldCheckpointText.WriteOffsets(files, PathOf(LossesFile), Losses.Select(loss =>
            KeyValuePair.Create(new TopicPartition(loss.Key.Topic.ToString(), loss.Key.Index), new Offset(loss.Value))));
        if (Generation is { } generation)
            WriteText(files, PathOf(GenerationFile), string.Create(CultureInfo.InvariantCulture, $"{generation}\n{generation}\n"));
        if (ClosedInEpoch is { } epoch)
            WriteText(
                files, PathOf(CleanShutdown), string.Create(CultureInfo.InvariantCulture, $$"""{"version":0,"brokerEpoch":{{epoch}}}"""));

        string PathOf(string name) => Path.Combine(directory, name);

        void WriteOffsets(string name, Func<OldOffsets, Offset?> select) => OldCheckpointText.WriteOffsets(
            files, PathOf(name), Offsets.Select(each => KeyValuePair.Create(each.Key, select(each.Value) ?? Offset.Zero)));
    }

    private static long EpochIn(byte[] text)
    {
        try
        {
            using var mark = JsonDocument.Parse(text);
            return mark.RootElement.TryGetProperty("brokerEpoch", out var epoch) && epoch.TryGetInt64(out var value) ? value : -1;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return -1; // The file's existence still shows a clean stop.
        }
    }
}

/// <summary>What the checkpoint files of an earlier release say of one log.</summary>
/// <param name="RecoveryPoint">All records below it were flushed. It is null if the file has lost it.</param>
/// <param name="LogStart">0 if the log starts with its first segment.</param>
internal readonly record struct OldOffsets(
    Offset? RecoveryPoint, Offset HighWatermark, Offset LogStart, Offset CleanedUpTo, Offset RemovedBelow);
