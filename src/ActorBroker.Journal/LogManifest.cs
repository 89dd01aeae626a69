using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>Keeps the <see cref="Manifest"/> of an open log up to date. Only the log's owner may call the methods.</summary>
/// <param name="saved">What both copies hold, or null.</param>
internal sealed class LogManifest(PartitionLog log, ManifestFile file, Manifest? saved, bool hasFolder)
{
    /// <summary>The epochs in both copies, or null if the manifest must be written again.</summary>
    private LeaderEpochs? _epochs = saved?.Epochs;
    private volatile bool _isCheckRequested;

    /// <summary>False until the first commit.</summary>
    public bool HasFolder { get; private set; } = hasFolder;

    /// <summary>True while the log still has bytes that an earlier boot has torn. They would count as corruption after a crash.</summary>
    public bool OmitsBoot { get; set; }

    /// <summary>The log start that survives a power cut.</summary>
    public Offset LogStart { get; set; }

    public bool IsOutdated => _epochs is null;

    /// <summary>Returns whether the manifest has the epochs of all batches below an offset, and nothing else has changed.</summary>
    public bool Covers(Offset end)
    {
        if (ReferenceEquals(_epochs, log.Epochs)) return true;
        var epochs = log.Epochs.TruncatedTo(end);
        if (_epochs is null || !epochs.Entries.AsSpan().SequenceEqual(_epochs.Entries.AsSpan())) return false;
        _epochs = epochs;
        return true;
    }

    public void Invalidate() => _epochs = null;

    /// <summary>Makes the next <see cref="Verify"/> read both copies. Any thread may call it.</summary>
    public void RequestCheck() => _isCheckRequested = true;

    /// <returns>False if a copy has been damaged. The manifest is outdated then.</returns>
    public bool Verify()
    {
        if (!_isCheckRequested || IsOutdated) return true;
        _isCheckRequested = false;
        file.Read();
        if (!file.IsWhole) Invalidate();
        return file.IsWhole;
    }

    /// <summary>Writes the manifest, unless it is up to date.</summary>
    public void Save()
    {
        if (!Covers(log.NextOffset)) Commit(log.Segments, log.NextOffset);
    }

    /// <summary>Durably records that the log consists of these segments. The caller publishes them afterwards.</summary>
    /// <param name="end">Epochs that begin at or after this offset are left out, so an election writes nothing for an idle log.</param>
    /// <param name="cleanedUpTo">The end of the compaction that these segments complete, or null.</param>
    public void Commit(SegmentList segments, Offset end, Offset? cleanedUpTo = null)
    {
        var manifest = new Manifest
        {
            TopicId = log.TopicId,
            Checkpoint = log.Checkpoint,
            CleanedUpTo = cleanedUpTo ?? log.Compaction.CleanedUpTo,
            StaleFrom = log.Damage.StaleFrom,
            ExpiredBelow = log.ExpiredBelow,
            Boot = OmitsBoot ? 0 : Manifest.BootOf(log.Files),
            Epochs = log.Epochs.TruncatedTo(end),
            Segments = [.. segments.All.Select(each => new ListedSegment(each.Id, each == segments.Active ? null : each.Frames.View))],
        };
        Invalidate();
        if (!HasFolder)
        {
            // A data directory that has vanished must not come back empty.
            var parent = Path.GetDirectoryName(log.Directory)!; // A log's folder is never a root.
            if (!log.Files.DirectoryExists(parent)) throw new DirectoryNotFoundException($"Could not find '{parent}'.");
            log.Files.CreateDirectory(log.Directory);
            log.Files.FlushDirectory(parent);
            HasFolder = true;
        }
        file.Write(manifest);
        _epochs = manifest.Epochs;
        LogStart = manifest.Checkpoint.LogStart;
    }
}
