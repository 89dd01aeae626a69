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
    private readonly OffsetCheckpoint _recoveryPointFile;
    private readonly OffsetCheckpoint _highWatermarkFile;
    private readonly OffsetCheckpoint _logStartFile;
    private readonly Dictionary<TopicPartition, Offset> _recoveryPoints;
    private readonly Dictionary<TopicPartition, Offset> _highWatermarks;
    private readonly Dictionary<TopicPartition, Offset> _logStarts;
    private readonly CompactionCheckpoint _cleaned;
    private readonly CompactionCheckpoint _removedTombstones;

    /// <summary>Partitions that the files may still have, although they were removed.</summary>
    private readonly HashSet<TopicPartition> _removed = [];
    private bool _isClosed;

    public DirectoryCheckpoints(ILogFileSystem files, string directory, ILogger logger)
    {
        _recoveryPointFile = new(files, Path.Combine(directory, OffsetCheckpoint.RecoveryPoint));
        _highWatermarkFile = new(files, Path.Combine(directory, OffsetCheckpoint.Replication));
        _logStartFile = new(files, Path.Combine(directory, OffsetCheckpoint.LogStart));
        _recoveryPoints = Read(_recoveryPointFile, "logs are read from their start", logger);
        _highWatermarks = Read(_highWatermarkFile, "high watermarks start at the logs' start", logger);
        _logStarts = Read(_logStartFile, "logs start at their first segments", logger);
        _cleaned = new(new(files, Path.Combine(directory, OffsetCheckpoint.Cleaner)), "logs are compacted from their start", logger);
        _removedTombstones = new(
            new(files, Path.Combine(directory, OffsetCheckpoint.Removed)), "the next compactions find the offsets again", logger);
    }

    public CheckpointedOffsets Of(TopicPartition partition, bool isClean)
    {
        lock (_writing)
            return new(
                isClean, _recoveryPoints.GetValueOrDefault(partition), _logStarts.GetValueOrDefault(partition),
                _highWatermarks.GetValueOrDefault(partition))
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
            var hasChanged = false;
            foreach (var log in logs)
            {
                var highWatermark = log.HighWatermark;
                if (_highWatermarks.TryGetValue(log.Partition, out var before) && before == highWatermark) continue;
                _highWatermarks[log.Partition] = highWatermark;
                hasChanged = true;
            }
            if (hasChanged) _highWatermarkFile.Write(_highWatermarks);
        }
    }

    /// <summary>Writes recovery point and log start of one log at once, instead of at the next <see cref="Write"/>.</summary>
    /// <param name="isCurrent">The method calls it within the lock. False means that the partition was deleted or opened again meanwhile,
    /// so nothing is written.</param>
    public void WriteNow(PartitionLog log, Predicate<PartitionLog> isCurrent)
    {
        lock (_writing)
        {
            if (_isClosed || !isCurrent(log)) return;
            Update(log);
            _recoveryPointFile.Write(_recoveryPoints);
            _logStartFile.Write(_logStarts);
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
        _recoveryPointFile.Write(_recoveryPoints);
        _highWatermarkFile.Write(_highWatermarks);
        _logStartFile.Write(_logStarts);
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
        _recoveryPoints[log.Partition] = log.RecoveryPoint;
        _highWatermarks[log.Partition] = log.HighWatermark;
        // A log that starts with a segment needs no entry: the segment's name has the offset.
        if (log.LogStartOffset > log.FirstSegmentOffset) _logStarts[log.Partition] = log.LogStartOffset;
        else _logStarts.Remove(log.Partition);
        _cleaned.Set(log.Partition, log.CleanedUpTo);
        _removedTombstones.Set(log.Partition, log.RemovedBelow);
    }

    private static Dictionary<TopicPartition, Offset> Read(OffsetCheckpoint file, string instead, ILogger logger)
    {
        var offsets = file.Read(out var isDamaged);
        if (isDamaged) Log.CheckpointDamaged(logger, file.Path, instead);
        return offsets;
    }

    /// <summary>Few directories have compacted logs, and their offsets rarely change. So only a change is written.</summary>
    private sealed class CompactionCheckpoint(OffsetCheckpoint file, string instead, ILogger logger)
    {
        private readonly Dictionary<TopicPartition, Offset> _offsets = Read(file, instead, logger);
        private bool _hasChanged;

        public Offset Of(TopicPartition partition) => _offsets.GetValueOrDefault(partition);

        public void Set(TopicPartition partition, Offset offset)
        {
            if (offset == Of(partition)) return;
            _offsets[partition] = offset;
            _hasChanged = true;
        }

        public bool Remove(TopicPartition partition)
        {
            var wasThere = _offsets.Remove(partition);
            _hasChanged |= wasThere;
            return wasThere;
        }

        public void WriteIfChanged()
        {
            if (!_hasChanged) return;
            file.Write(_offsets);
            _hasChanged = false;
        }
    }
}
