using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>Knows when the scrubber has last verified each log of a data directory. The file <c>scrub-checkpoint</c> keeps the times, so
/// that a broker that restarts often still verifies all its logs. It has the format of Kafka's checkpoints, with milliseconds since 1970
/// for offsets. One thread at a time may use this class.</summary>
internal sealed class ScrubSchedule
{
    public const string FileName = "scrub-checkpoint";

    private readonly OffsetCheckpoint _file;
    private readonly Dictionary<TopicPartition, Offset> _times;
    private bool _hasChanged;

    /// <param name="found">The logs that the directory had at its start. Those without a time are due at once; later logs are new.</param>
    /// <exception cref="IOException">The disk can't be read.</exception>
    public ScrubSchedule(ILogFileSystem files, string directory, IEnumerable<TopicPartition> found)
    {
        _file = new(files, Path.Combine(directory, FileName));
        var saved = _file.Read(out _);
        _times = found.ToDictionary(partition => partition, partition => saved.GetValueOrDefault(partition, Offset.Zero));
    }

    /// <summary>Returns the logs that are due, the one that has waited longest first, and forgets the logs that no longer exist.</summary>
    /// <param name="exists">Returns whether the directory has a partition, even if its log is not open.</param>
    public List<PartitionLog> Due(IEnumerable<PartitionLog> logs, Predicate<TopicPartition> exists, long intervalMs, long nowMs)
    {
        foreach (var partition in _times.Keys) // .NET allows removing during the enumeration.
            if (!exists(partition))
                _hasChanged |= _times.Remove(partition);
        var due = new List<PartitionLog>();
        foreach (var log in logs)
        {
            _hasChanged |= _times.TryAdd(log.Partition, new(nowMs));
            // A time far in the future is from a wrong clock.
            if (Math.Abs(nowMs - _times[log.Partition].Value) >= intervalMs) due.Add(log);
        }
        return
        [
            .. due.OrderBy(log => _times[log.Partition].Value)
                .ThenBy(log => log.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(log => log.Partition.Partition),
        ];
    }

    public void Verified(TopicPartition partition, long nowMs)
    {
        _times[partition] = new(nowMs);
        _hasChanged = true;
    }

    /// <exception cref="IOException">The file can't be written.</exception>
    public void Save()
    {
        if (_hasChanged) _file.Write(_times);
        _hasChanged = false;
    }
}
