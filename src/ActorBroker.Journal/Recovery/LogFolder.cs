using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Recovery;

/// <summary>
/// The files of a partition. Creating it cleans up after interrupted deletions, rolls and compactions, so only segments, their
/// indexes and snapshots are left.
/// </summary>
internal sealed class LogFolder
{
    private readonly ILogFileSystem _files;
    private readonly string _directory;
    private readonly ILogger _logger;
    private readonly Dictionary<string, LogFileInfo> _names = new(StringComparer.Ordinal);

    public LogFolder(ILogFileSystem files, string directory, ILogger logger)
    {
        _files = files;
        _directory = directory;
        _logger = logger;
        foreach (var file in files.List(directory))
        {
            if (DirectoryOwnership.IsOfLog(file)) _names[file.Name] = file;
            HasQuarantine |= file.Name == Quarantine.FolderName;
        }
        RemoveDeleted();
        FinishCompactions();
        RemoveOrphanedIndexes();
    }

    public bool HasQuarantine { get; }

    public IEnumerable<string> EpochChecksums => _names.Keys.Where(name => name.StartsWith(EpochChecksum.Prefix, StringComparison.Ordinal));

    public bool Has(string name) => _names.ContainsKey(name);

    /// <summary>The base offsets of the segments, in ascending order.</summary>
    public IReadOnlyList<Offset> SegmentOffsets => Offsets(SegmentName.Log);

    public IReadOnlyList<Offset> SnapshotOffsets => Offsets(SegmentName.ProducerSnapshot);

    public IReadOnlyList<Offset> ReindexingOffsets => Offsets(SegmentName.Reindexing);

    public SegmentSizes SizesOf(Offset offset) => new(
        Info(offset, SegmentName.Log).LengthBytes,
        Info(offset, SegmentName.OffsetIndex).LengthBytes,
        Info(offset, SegmentName.TimeIndex).LengthBytes,
        Info(offset, SegmentName.Log).LastWriteMs)
    {
        TransactionIndexBytes = _names.TryGetValue(SegmentName.Of(offset, SegmentName.TransactionIndex), out var file)
            ? file.LengthBytes
            : null,
    };

    /// <summary>Both indexes exist, and each has a whole number of entries.</summary>
    public bool HasIndexes(Offset offset) =>
        _names.TryGetValue(SegmentName.Of(offset, SegmentName.OffsetIndex), out var offsets)
        && _names.TryGetValue(SegmentName.Of(offset, SegmentName.TimeIndex), out var times)
        && offsets.LengthBytes % OffsetIndex.EntryBytes == 0
        && times.LengthBytes % TimeIndex.EntryBytes == 0;

    /// <summary>Creates empty index files. The caller rebuilds them.</summary>
    public void CreateIndexes(Offset offset)
    {
        foreach (var suffix in (ReadOnlySpan<string>)[SegmentName.OffsetIndex, SegmentName.TimeIndex])
        {
            var name = SegmentName.Of(offset, suffix);
            _files.Open(PathOf(name), LogFileMode.CreateEmpty).Dispose();
            _names[name] = new(name, false, 0, 0);
        }
    }

    private LogFileInfo Info(Offset offset, string suffix) => _names.GetValueOrDefault(SegmentName.Of(offset, suffix));

    private List<Offset> Offsets(string suffix)
    {
        var offsets = new List<Offset>();
        foreach (var name in _names.Keys)
            if (SegmentName.TryParse(name, out var offset, out var found) && found == suffix) offsets.Add(offset);
        offsets.Sort();
        return offsets;
    }

    private void RemoveDeleted()
    {
        foreach (var name in Ending(SegmentName.Deleted)) Remove(name, "its deletion was interrupted");
        foreach (var name in Ending(SegmentName.Repaired)) Remove(name, "its repair was interrupted");
        foreach (var name in Ending(".tmp")) Remove(name, "it was only partially written");
    }

    /// <summary>Compaction renames the log file of a new segment last, so if it has the suffix <c>.swap</c>, all files of that segment are
    /// complete. They replace the segments that they cover. All other files of compactions are removed.</summary>
    private void FinishCompactions()
    {
        foreach (var name in Ending(SegmentName.Cleaned)) Remove(name, "its compaction was interrupted");
        foreach (var name in Ending(SegmentName.Log + SegmentName.Swap))
        {
            if (!SegmentName.TryParse(name, out var start, out _)) continue;
            var end = EndOf(name, start);
            foreach (var covered in SegmentOffsets)
                if (covered >= start && covered < end)
                    RemoveSegment(covered, "it was compacted");
            foreach (var suffix in SegmentName.OfSegment.Reverse()) FinishSwap(SegmentName.Of(start, suffix));
        }
        foreach (var name in Ending(SegmentName.Swap)) Remove(name, "its compaction was interrupted");
    }

    private void FinishSwap(string name)
    {
        if (!_names.Remove(name + SegmentName.Swap, out var file)) return;
        _files.Rename(PathOf(name + SegmentName.Swap), PathOf(name));
        _names[name] = file with { Name = name };
    }

    private void RemoveSegment(Offset offset, string reason)
    {
        foreach (var suffix in SegmentName.OfSegment)
            if (_names.ContainsKey(SegmentName.Of(offset, suffix))) Remove(SegmentName.Of(offset, suffix), reason);
    }

    private Offset EndOf(string name, Offset start)
    {
        using var file = _files.Open(PathOf(name), LogFileMode.ReadExisting);
        using var batches = new BatchWalk(file, new(start, file.LengthBytes));
        var end = start;
        while (batches.MoveNext()) end = batches.NextOffset;
        return end;
    }

    private void RemoveOrphanedIndexes()
    {
        foreach (var name in _names.Keys.ToArray())
            if (SegmentName.TryParse(name, out var offset, out var suffix)
                && suffix is SegmentName.OffsetIndex or SegmentName.TimeIndex or SegmentName.TransactionIndex or SegmentName.KeyIndex
                && !_names.ContainsKey(SegmentName.Of(offset, SegmentName.Log)))
                Remove(name, "its segment has no log file");
    }

    private string[] Ending(string suffix) => [.. _names.Keys.Where(name => name.EndsWith(suffix, StringComparison.Ordinal))];

    private void Remove(string name, string reason)
    {
        _files.DeleteFile(PathOf(name));
        _names.Remove(name);
        Log.FileRemoved(_logger, PathOf(name), reason);
    }

    private string PathOf(string name) => Path.Combine(_directory, name);
}
