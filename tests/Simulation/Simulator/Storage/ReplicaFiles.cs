using System.Globalization;
using System.Text;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Inspection;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Support.Checker;
using static System.FormattableString;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Verifies the files of one replica, and compares them with those of another.</summary>
internal sealed class ReplicaFiles(FaultyFileSystem disk, string directory, TopicPartition partition)
{
    private readonly string _folder = DataDirectory.FolderOf(disk, directory, partition);

    /// <summary>The log start offset, from the checkpoint and the name of the first segment.</summary>
    public Offset Start
    {
        get
        {
            var checkpoint = new OffsetCheckpoint(disk, Path.Combine(directory, OffsetCheckpoint.LogStart)).Read(out _);
            return Offset.Max(BaseOffsets().FirstOrDefault(), checkpoint.GetValueOrDefault(partition));
        }
    }

    /// <summary>Describes the first defect of a segment, an index or the epoch file; null if there is none.</summary>
    public string? Defect()
    {
        string[] verified = [.. SegmentName.OfSegment, LeaderEpochCache.FileName];
        if (verified.SelectMany(Paths).FirstOrDefault(path => disk.UnreadableRangeOf(path) is not null) is { } unreadable)
            return $"{unreadable} is unreadable";
        var epochs = Epochs();
        var start = Start;
        var next = Offset.Zero;
        foreach (var (path, baseOffset) in Paths(SegmentName.Log).Zip(BaseOffsets()))
        {
            // Even a compacted segment ends where the next one starts.
            if (baseOffset > Offset.Max(next, start)) return $"offsets from {next} on are missing before {path}";
            foreach (var (position, header, _, isValid) in SegmentDump.Batches(disk, path))
            {
                if (!isValid || header.BaseOffset < next) return Invariant($"{path} is corrupt at position {position}");
                next = header.NextOffset;
                // A copy of a compacted log knows no epoch before its first batch, so an empty batch that a repair puts there has none.
                var epoch = epochs.LastOrDefault(each => each.Start <= header.BaseOffset, (Epoch: Epoch.None, Start: start)).Epoch;
                if (header.BaseOffset >= start && epoch != header.LeaderEpoch)
                    return $"offset {header.BaseOffset} in {path} has epoch {header.LeaderEpoch}, which contradicts the epoch file";
            }
            if (SegmentDump.VerifyIndexes(disk, path).FirstOrDefault() is { } mismatch)
                return $"{mismatch.Path} has a wrong entry: {mismatch.Entry}";
        }
        return null;
    }

    /// <summary>Describes how an intact replica of a partition without compaction differs from this one; null if it does not.</summary>
    public string? DifferenceTo(ReplicaFiles other)
    {
        // A leader that fails just after a deletion may be the only replica that has heard of it.
        var start = Offset.Max(Start, other.Start);
        // The index entries of an active segment may still be in the broker's memory.
        var indexedEnd = Offset.Min(BaseOffsets().Last(), other.BaseOffsets().Last());
        var mine = Contents(start, indexedEnd);
        var theirs = other.Contents(start, indexedEnd);
        return mine.Except(theirs).Concat(theirs.Except(mine)).Select(entry => $"only one has {entry}").FirstOrDefault();
    }

    private List<string> Contents(Offset start, Offset indexedEnd) =>
    [
        .. Paths(SegmentName.Log).SelectMany(path => SegmentDump.Batches(disk, path)).Select(batch => batch.Header)
            .Where(header => header.LastOffset >= start).Select(Describe),
        .. Paths(SegmentName.TransactionIndex).SelectMany(path => SegmentDump.AbortedTransactions(disk, path))
            .Where(aborted => aborted.LastOffset >= start && aborted.LastOffset < indexedEnd)
            .Select(aborted => Invariant($"the aborted transaction {aborted.FirstOffset}-{aborted.LastOffset} of {aborted.ProducerId}")),
    ];

    private static string Describe(RecordBatchHeader header) =>
        Invariant($"the batch {header.BaseOffset}-{header.LastOffset} of epoch {header.LeaderEpoch} with CRC {header.Crc:x}");

    private List<(Epoch Epoch, Offset Start)> Epochs()
    {
        List<(Epoch, Offset)> epochs = [];
        foreach (var line in Paths(LeaderEpochCache.FileName).SelectMany(path => Encoding.UTF8.GetString(disk.ReadAll(path)).Split('\n')))
            if (line.Split(' ') is [var left, var right] && int.TryParse(left, CultureInfo.InvariantCulture, out var epoch)
                && long.TryParse(right, CultureInfo.InvariantCulture, out var start))
                epochs.Add((new(epoch), new(start)));
        return epochs;
    }

    private IEnumerable<Offset> BaseOffsets() =>
        Paths(SegmentName.Log).Select(path => SegmentName.TryParse(Path.GetFileName(path), out var offset, out _) ? offset : Offset.None);

    private IEnumerable<string> Paths(string suffix) => disk.List(_folder)
        .Where(file => !file.IsDirectory && file.Name.EndsWith(suffix, StringComparison.Ordinal))
        .Select(file => Path.Combine(_folder, file.Name)).Order(StringComparer.Ordinal);
}
