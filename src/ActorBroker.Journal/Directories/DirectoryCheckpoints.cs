using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Directories;

/// <summary>The checkpoint files of a data directory. Each is replaced as a whole, and keeps the entries of logs that are not open. The
/// class is thread-safe.</summary>
internal sealed class DirectoryCheckpoints
{
    private readonly Lock _writing = new();
    private readonly Checkpoint _recoveryPoints;
    private readonly Checkpoint _highWatermarks;
    private readonly Checkpoint _logStarts;
    private readonly Checkpoint _cleaned;
    private readonly Checkpoint _removedTombstones;

    /// <summary>Partitions that the files may still have, although they were removed.</summary>
    private readonly HashSet<TopicPartition> _removed = [];
    private bool _isClosed;

    public DirectoryCheckpoints(ILogFileSystem files, string directory, ILogger logger)
    {
        _recoveryPoints = Read(OffsetCheckpoint.RecoveryPoint, "logs will be recovered from the beginning");
        _highWatermarks = Read(OffsetCheckpoint.Replication, "high watermarks will be reset to the log start offsets");
        _logStarts = Read(OffsetCheckpoint.LogStart, "each log will start at its first segment");
        _cleaned = Read(OffsetCheckpoint.Cleaner, "logs will be compacted from the beginning");
        _removedTombstones = Read(OffsetCheckpoint.Removed, "the next compaction will recompute the offsets");

        Checkpoint Read(string name, string instead)
        {
            var file = new OffsetCheckpoint(files, Path.Combine(directory, name));
            var offsets = file.Read(out var isDamaged);
            if (isDamaged) Log.CheckpointDamaged(logger, file.Path, instead);
            return new(file, offsets, isDamaged);
        }
    }

    /// <summary>Returns whether the recovery points have an entry for the partition, as they have for each after a clean stop.</summary>
    public bool Knows(TopicPartition partition)
    {
        lock (_writing) return _recoveryPoints.Has(partition);
    }

    /// <summary>Returns the partitions that have a recovery point or a high watermark.</summary>
    public List<TopicPartition> Partitions()
    {
        lock (_writing) return [.. _recoveryPoints.Partitions.Union(_highWatermarks.Partitions)];
    }

    public CheckpointedOffsets Of(TopicPartition partition, bool isClean)
    {
        lock (_writing)
            return new(isClean, _recoveryPoints.Of(partition), _logStarts.Of(partition), _highWatermarks.Of(partition))
            {
                CleanedUpTo = _cleaned.Of(partition),
                RemovedBelow = _removedTombstones.Of(partition),
            };
    }

    public void Write(IEnumerable<PartitionLog> logs)
    {
        lock (_writing)
        {
            if (_isClosed) return;
            foreach (var log in logs) Update(log);
            WriteAll();
        }
    }

    /// <summary>Writes the high watermarks if one has changed. They are written much more often than the other offsets.</summary>
    public void WriteHighWatermarks(IEnumerable<PartitionLog> logs)
    {
        lock (_writing)
        {
            if (_isClosed) return;
            foreach (var log in logs)
                if (log.Damage.LostTail is null)
                    _highWatermarks.Set(log.Partition, log.HighWatermark);
            _highWatermarks.WriteIfChanged();
        }
    }

    /// <summary>Writes recovery point and log start of one log at once, instead of at the next <see cref="Write"/>. If that fails,
    /// <see cref="Of"/> still returns the new offsets.</summary>
    /// <param name="isCurrent">The method calls it within the lock. False means that the partition was deleted or opened again meanwhile,
    /// so nothing is written.</param>
    public void WriteNow(PartitionLog log, Predicate<PartitionLog> isCurrent)
    {
        lock (_writing)
        {
            if (_isClosed || !isCurrent(log)) return;
            Update(log);
            if (_highWatermarks.IsFileTooHigh) _highWatermarks.Write();
            _recoveryPoints.Write();
            _logStarts.Write();
            WriteCleaned();
        }
    }

    /// <summary>Removes a partition. The files follow at the next write: thousands of partitions may be deleted
    /// together.</summary>
    public void Remove(TopicPartition partition)
    {
        lock (_writing)
        {
            var wasCleaned = _cleaned.Remove(partition) | _removedTombstones.Remove(partition);
            if (_recoveryPoints.Remove(partition) | _highWatermarks.Remove(partition) | _logStarts.Remove(partition) | wasCleaned)
                _removed.Add(partition);
        }
    }

    /// <summary>Writes the files if they may still have a removed partition: this one, or any if none is given.</summary>
    public void WriteRemoved(TopicPartition? partition = null)
    {
        lock (_writing)
            if (!_isClosed && (partition is { } one ? _removed.Contains(one) : _removed.Count > 0)) WriteAll();
    }

    /// <summary>Stops all writing: another process may take the directory.</summary>
    public void Close()
    {
        lock (_writing) _isClosed = true;
    }

    private void WriteAll()
    {
        _recoveryPoints.WriteIfChanged();
        _highWatermarks.WriteIfChanged();
        _logStarts.Write(); // This file is mostly empty. Writing it each time shows an idle broker that its disk has failed.
        WriteCleaned();
        _removed.Clear();
    }

    private void WriteCleaned()
    {
        _cleaned.WriteIfChanged();
        _removedTombstones.WriteIfChanged();
    }

    private void Update(PartitionLog log)
    {
        if (log.Damage.LostTail is not null) return; // The old offsets are the evidence of the loss.
        _recoveryPoints.Set(log.Partition, log.RecoveryPoint);
        _highWatermarks.Set(log.Partition, log.HighWatermark);
        // A log that starts with a segment needs no entry: the segment's name has the offset.
        if (log.LogStartOffset > log.FirstSegmentOffset) _logStarts.Set(log.Partition, log.LogStartOffset);
        else _logStarts.Remove(log.Partition);
        // Only compacted logs need an entry in these files.
        if (log.CleanedUpTo != _cleaned.Of(log.Partition)) _cleaned.Set(log.Partition, log.CleanedUpTo);
        if (log.RemovedBelow != _removedTombstones.Of(log.Partition)) _removedTombstones.Set(log.Partition, log.RemovedBelow);
    }

    /// <summary>One file with its offsets, which knows whether they have changed since the file was written.</summary>
    private sealed class Checkpoint(OffsetCheckpoint file, Dictionary<TopicPartition, Offset> offsets, bool isDamaged)
    {
        private long _changes = isDamaged ? 1 : 0;
        private long _writtenChanges;

        public IEnumerable<TopicPartition> Partitions => offsets.Keys;

        /// <summary>True from the time an offset is lowered until a write succeeds.</summary>
        public bool IsFileTooHigh { get; private set; }

        public Offset Of(TopicPartition partition) => offsets.GetValueOrDefault(partition);

        public bool Has(TopicPartition partition) => offsets.ContainsKey(partition);

        public void Set(TopicPartition partition, Offset offset)
        {
            if (offsets.TryGetValue(partition, out var before) && before == offset) return;
            IsFileTooHigh |= offset < before;
            offsets[partition] = offset;
            _changes++;
        }

        public bool Remove(TopicPartition partition)
        {
            var wasThere = offsets.Remove(partition);
            if (wasThere) _changes++;
            return wasThere;
        }

        public void WriteIfChanged()
        {
            if (_changes != _writtenChanges) Write();
        }

        public void Write()
        {
            var changes = _changes;
            file.Write(offsets);
            _writtenChanges = changes;
            IsFileTooHigh = false;
        }
    }
}
