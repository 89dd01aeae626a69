using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Recovery;

/// <summary>The files that a log's folder has when the log is opened.</summary>
internal sealed class LogFolder
{
    private readonly LogPlace _place;
    private readonly Dictionary<(SegmentId Id, string Suffix), LogFileInfo> _files = [];

    public LogFolder(LogPlace place)
    {
        _place = place;
        Exists = place.Files.DirectoryExists(place.Directory);
        foreach (var file in Exists ? place.Files.List(place.Directory) : [])
        {
            if (!file.IsDirectory && SegmentName.TryParseId(file.Name, out var id, out var suffix)) _files[(id, suffix)] = file;
            HasQuarantine |= file.Name == Quarantine.FolderName;
            HasManifest |= TwinFile.IsCopyOf(ManifestFile.Name, file.Name);
        }
    }

    public bool Exists { get; }

    public bool HasManifest { get; }

    public bool HasQuarantine { get; }

    public int HighestSerial => _files.Keys.Select(file => file.Id.Serial).DefaultIfEmpty().Max();

    public IEnumerable<Offset> Snapshots =>
        _files.Keys.Where(file => file.Suffix == SegmentName.Producers).Select(file => file.Id.BaseOffset);

    /// <summary>The segments that have batches or frames here, ordered by base offset and then by age.</summary>
    public IEnumerable<SegmentId> Segments => _files.Keys
        .Where(file => file.Suffix is SegmentName.Log or SegmentName.Frames).Select(file => file.Id).Distinct()
        .OrderBy(id => id.BaseOffset.Value).ThenBy(id => id.Serial);

    public LogFileInfo? Find(SegmentId id, string suffix) => _files.TryGetValue((id, suffix), out var file) ? file : null;

    public long BytesOf(SegmentId id, string suffix) => Find(id, suffix)?.LengthBytes ?? 0;

    public bool Has(SegmentId id) => _files.ContainsKey((id, SegmentName.Log)) || _files.ContainsKey((id, SegmentName.Frames));

    /// <summary>Removes what interrupted work has left: temporary files, and those of segments that are not part of the log.</summary>
    public void RemoveAllBut(IReadOnlySet<SegmentId> segments, ILogger logger)
    {
        foreach (var ((id, suffix), file) in _files.OrderBy(entry => entry.Value.Name, StringComparer.Ordinal))
        {
            var isLeftover = SegmentName.OfSegment.Contains(suffix)
                ? !segments.Contains(id)
                : suffix.EndsWith(SegmentName.Deleted, StringComparison.Ordinal)
                    || suffix.EndsWith(WholeFile.Temporary, StringComparison.Ordinal);
            if (!isLeftover) continue;
            var path = Path.Combine(_place.Directory, file.Name);
            _place.Files.DeleteFile(path);
            Log.FileRemoved(logger, path);
        }
    }
}
