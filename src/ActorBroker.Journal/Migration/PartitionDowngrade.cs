using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Migration;

/// <summary>Converts the folder of one log to the format of release 0.2.0.</summary>
internal sealed class PartitionDowngrade(LogPlace place, ILogger logger)
{
    private readonly ILogFileSystem _files = place.Files;
    private readonly string _folder = place.Directory;

    /// <summary>Recovers and verifies the log, and adds the old files. This release can still use the folder.</summary>
    /// <param name="entry">The log's entry in the superblock, if it has one.</param>
    /// <returns>The log's entries in the old checkpoint files.</returns>
    /// <exception cref="LogStorageException">The log is corrupt or incomplete.</exception>
    public OldOffsets Prepare(PartitionEntry? entry, long nowMs)
    {
        OldPartitionFiles.Delete(_files, _folder);
        var checkpoint = entry is not null && (entry.TopicId == place.TopicId || entry.TopicId.IsNone) ? entry.Checkpoint : default;
        using var log = PartitionLog.Open(place, LogConfig.Default, checkpoint, nowMs, logger);
        if (log.Damage.LostTail is { } lost) throw Damaged($"has lost its records from offset {lost.From} on");
        foreach (var segment in log.Segments.All)
            if (segment.Aborts is { } aborts && aborts.Intact().Count < aborts.Count)
                log.DistrustAborts(segment);
        log.Rebuild();
        var end = log.LogStartOffset;
        foreach (var segment in log.Segments.All) end = Offset.Max(log.LogStartOffset, Convert(log, segment));
        if (log.Damage.IsStale) throw Damaged("has corrupt transaction markers");
        log.Close(clean: true);

        foreach (var offset in OldPartitionFiles.OffsetsOf(_files, _folder, SegmentName.Producers))
            if (ProducerSnapshot.Read(place, offset) is { } producers)
                OldProducerSnapshot.Write(place, offset, producers);
        OldEpochFile.Write(_files, _folder, log.Epochs.TruncatedBefore(log.LogStartOffset).TruncatedTo(end), log.LogStartOffset);
        OldPartitionFiles.WriteTopicId(_files, _folder, place.TopicId);
        if (entry?.CopyFolder is not null) OldPartitionFiles.WriteCompleteMark(_files, _folder, place.Partition);
        using var forwarding = new ForwardingFile(_files, _folder, place.Partition);
        if (forwarding.Read() is { } progress) OldPartitionFiles.WriteForwarded(_files, _folder, progress);
        _files.FlushDirectory(_folder);
        return new(
            end, Offset.Min(log.HighWatermark, end), log.LogStartOffset, Offset.Min(log.Compaction.CleanedUpTo, end),
            log.Compaction.RemovedBelow);
    }

    /// <summary>Gives the segments their old names, and deletes all other files of the current format. The caller flushes the
    /// folder.</summary>
    public static void DeleteNewFiles(ILogFileSystem files, string folder)
    {
        foreach (var file in files.List(folder))
        {
            var path = Path.Combine(folder, file.Name);
            if (file.IsDirectory && file.Name == Quarantine.FolderName)
            {
                foreach (var truncation in files.List(path).Where(entry => entry.IsDirectory))
                    DeleteNewFiles(files, Path.Combine(path, truncation.Name));
            }
            else if (PartitionUpgrade.IsDerived(file.Name)) files.DeleteFile(path);
            else if (SegmentName.TryParseId(file.Name, out var id, out var suffix) && id.Serial > 0 && suffix == SegmentName.Log)
                files.Rename(path, Path.Combine(folder, SegmentName.Of(id.BaseOffset, suffix)));
        }
    }

    /// <returns>The offset after the segment's last batch.</returns>
    private Offset Convert(PartitionLog log, LogSegment segment)
    {
        var isActive = segment == log.Segments.Active;
        if (!isActive && segment.EndOffset <= log.LogStartOffset && !segment.HasFiles) return segment.EndOffset;
        using var walk = segment.Walk(FrameKey.Start, log.Epochs);
        var indexes = new OldIndexes(_files, _folder, segment.BaseOffset);
        indexes.WriteOffsetsAndTimes(Batches(walk, log.LogStartOffset));
        indexes.WriteAborts([.. (segment.Aborts?.Intact() ?? []).Select(abort => abort.Transaction).Where(abort => abort.HasRecords)]);
        // The name of an empty segment is the only record of where the log ends.
        if (!segment.HasFiles) _files.Open(segment.Path, LogFileMode.OpenOrCreate).Dispose();
        if (isActive || walk.NextOffset == segment.EndOffset || segment.EndOffset <= log.LogStartOffset) return walk.NextOffset;

        // The segment ends in a gap that compaction has left, which earlier releases would report as missing records.
        using var file = _files.Open(segment.Path, LogFileMode.OpenExisting);
        var epoch = log.Epochs.At(segment.EndOffset + -1);
        file.Write(RecordBatchHeader.EmptyBatch(walk.NextOffset, segment.EndOffset, epoch), segment.SizeBytes);
        file.Flush();
        return segment.EndOffset;
    }

    private IEnumerable<(long Position, RecordBatchHeader Header)> Batches(BatchWalk walk, Offset logStart)
    {
        while (true)
        {
            var isFound = walk.MoveNext();
            if (!walk.Gap.IsEmpty && walk.Gap.To > logStart) throw Damaged($"has corrupt or missing records at offsets {walk.Gap}");
            if (!isFound) yield break;
            yield return (walk.Position, walk.Header);
        }
    }

    private LogStorageException Damaged(string problem) => new(LogStorageFailure.Corrupt, _folder,
        $"Can't downgrade: '{_folder}' {problem}, which an earlier release might not notice. Start this release, wait for the repair or "
        + "run 'actorbroker log accept-loss', and try again.");
}
