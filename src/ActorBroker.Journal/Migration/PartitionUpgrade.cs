using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Migration;

/// <summary>Adds the files of the current format to the folder of an old log. The manifest comes last, so a folder that has one is
/// done.</summary>
/// <remarks>The manifest lists no segments. The log's first recovery takes them from the folder, and checks that none is missing.</remarks>
internal sealed class PartitionUpgrade(LogPlace place, ILogger logger)
{
    private readonly ILogFileSystem _files = place.Files;
    private readonly string _folder = place.Directory;

    public static TopicId TopicOf(ILogFileSystem files, string folder, TopicPartition partition) =>
        ManifestFile.TopicOf(files, folder, partition) is { IsNone: false } topic ? topic : OldPartitionFiles.ReadTopicId(files, folder);

    /// <summary>Returns whether a folder has nothing but the files of an old log without records.</summary>
    public static bool IsUnwritten(ILogFileSystem files, string folder) => files.List(folder) is { Count: > 0 } all && all.All(
        file => OldPartitionFiles.IsOld(file.Name) || (file.Name == SegmentName.Of(Offset.Zero, SegmentName.Log) && file.LengthBytes == 0));

    /// <returns>The log's entry in the superblock.</returns>
    public LogCheckpoint Run(OldDirectoryFiles directory)
    {
        var file = new ManifestFile(place);
        var manifest = file.Read() ?? Convert(directory);
        if (!file.IsWhole && !IsUnwritten(_files, _folder))
        {
            _files.FlushDirectory(_folder);
            file.Write(manifest);
        }
        return manifest.Checkpoint;
    }

    private Manifest Convert(OldDirectoryFiles directory)
    {
        var old = directory.Offsets.GetValueOrDefault(place.Partition);
        var isClean = directory.ClosedInEpoch is not null;
        OldSwaps.Resolve(_files, _folder);
        DeleteDerivedFiles();
        var names = _files.List(_folder).ToDictionary(file => file.Name);
        var bases = OldPartitionFiles.OffsetsOf(_files, _folder, SegmentName.Log);
        Offset? first = bases.Count > 0 ? bases[0] : null;
        var (epochs, savedStart) = OldEpochFile.Read(_files, _folder, names.Keys, old.LogStart, first);
        var snapshots = ConvertSnapshots();
        // A clean stop flushes everything, and leaves a snapshot at the log's end.
        var flushed = Offset.Max(
            old.RecoveryPoint ?? (isClean ? snapshots.LastOrDefault() : Offset.Zero), OldPartitionFiles.ReadFlushedEnd(_files, _folder));

        var producers = new ProducerStates();
        if (first is { } start && ProducerSnapshot.Read(place, start) is { } entries) producers.Load(entries);
        var segments = new SegmentUpgrade(place, epochs, producers, Offset.Max(flushed, old.HighWatermark), logger)
        {
            IsClean = isClean,
            // Every release wrote an epoch before its first batch, and flushed the two together.
            UnverifiedEpochs = OldEpochFile.ReadUnverified(_files, _folder),
            Bases = [.. names.Keys.Select(name => SegmentName.TryParse(name, out var offset, out _) ? offset : Offset.None).Distinct()],
            UnindexedFrom = OldPartitionFiles.OffsetsOf(_files, _folder, OldPartitionFiles.Reindexing) is [var from, ..] ? from : null,
        };
        // A clean stop has updated the checkpoint, so only an older copy of the folder has a lower start.
        var isConfirmed = isClean && directory.AreStartsVerified;
        var logStart = Offset.Max(StartOf(old.LogStart, savedStart, first), isConfirmed ? old.LogStart : Offset.Zero);
        if (first is { } firstBase && logStart < firstBase) segments.MarkStale(firstBase);
        for (var i = 0; i < bases.Count; i++)
            segments.Run(bases[i], i + 1 < bases.Count ? bases[i + 1] : null, names[SegmentName.Of(bases[i], SegmentName.Log)].LastWriteMs);
        ConvertForwardingProgress();
        return new()
        {
            TopicId = place.TopicId,
            Checkpoint = new(
                Truncations: 0, isClean ? Offset.Max(flushed, segments.End) : flushed, old.HighWatermark, logStart, old.RemovedBelow),
            // An older copy of the folder is less compacted than the directory's checkpoint says.
            CleanedUpTo = Offset.Max(flushed, old.CleanedUpTo) > segments.End ? Offset.Zero : old.CleanedUpTo,
            StaleFrom = segments.StaleFrom,
            Boot = directory.IsSameBoot ? Manifest.BootOf(_files) : 0,
            Epochs = segments.Epochs,
        };
    }

    /// <summary>A log start deletes records on all replicas, so no unverified file or its absence may raise it. Earlier releases saved it
    /// with the epochs before they checkpointed it or deleted a segment.</summary>
    /// <param name="first">The base offset of the first segment, if there is one.</param>
    private static Offset StartOf(Offset checkpointed, Offset? saved, Offset? first)
    {
        if (first is not { } firstBase) return Offset.Max(checkpointed, saved ?? Offset.Zero);
        var confirmed = checkpointed > firstBase ? Offset.Min(checkpointed, saved ?? checkpointed) : checkpointed;
        return Offset.Max(confirmed, Offset.Min(saved ?? firstBase, firstBase));
    }

    /// <summary>Deletes what an interrupted conversion has written, and the key indexes, which the broker builds again.</summary>
    private void DeleteDerivedFiles()
    {
        foreach (var name in _files.FileNames(_folder).Where(IsDerived).ToList()) _files.DeleteFile(Path.Combine(_folder, name));
    }

    /// <summary>Returns whether a file has the current format, and is not a segment's batches.</summary>
    public static bool IsDerived(string name) => SegmentName.TryParse(name, out _, out var suffix)
        ? suffix is SegmentName.Frames or SegmentName.Aborts or SegmentName.KeyIndex or SegmentName.Producers
        : name == ForwardingFile.Name || TwinFile.IsCopyOf(ManifestFile.Name, name);

    /// <returns>The offsets of the intact snapshots, in ascending order.</returns>
    private List<Offset> ConvertSnapshots()
    {
        List<Offset> converted = [];
        foreach (var offset in OldPartitionFiles.OffsetsOf(_files, _folder, OldPartitionFiles.Snapshot))
        {
            if (offset == Offset.Zero || OldProducerSnapshot.Read(place, offset) is not { } entries) continue;
            ProducerSnapshot.Write(place, offset, entries);
            SmallFiles.Flush(_files, ProducerSnapshot.PathOf(place, offset)); // It may know producers whose batches are deleted.
            converted.Add(offset);
        }
        return converted;
    }

    private void ConvertForwardingProgress()
    {
        if (IsUnwritten(_files, _folder) || OldPartitionFiles.ReadForwarded(_files, _folder) is not { } progress) return;
        using var file = new ForwardingFile(_files, _folder, place.Partition);
        file.Write(progress, flushes: true);
    }
}
