using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Journal.Integrity;

/// <summary>Knows when the scrubber has last verified each log of a data directory. A file keeps the times, so that a broker that restarts
/// often still verifies all its logs. One thread at a time may use this class.</summary>
internal sealed class ScrubSchedule
{
    public const string FileName = "scrub-schedule";

    private readonly ILogFileSystem _files;
    private readonly string _path;

    /// <summary>The times, in milliseconds since 1970.</summary>
    private readonly Dictionary<TopicPartition, long> _times;
    private bool _hasChanged;

    /// <param name="found">The logs that the directory had at its start. Those without a time are due at once; later logs are new.</param>
    /// <exception cref="IOException">The disk can't be read.</exception>
    public ScrubSchedule(ILogFileSystem files, string directory, IEnumerable<TopicPartition> found)
    {
        _files = files;
        _path = Path.Combine(directory, FileName);
        Dictionary<TopicPartition, long> saved = [];
        var wire = new WireReader(Envelope.Read(files, _path, EnvelopeKind.ScrubSchedule, salt: 0).AsSpan());
        while (wire.Remaining > 0) saved.Add(new(wire.String(flexible: false), wire.Int32()), wire.Int64());
        _times = found.ToDictionary(partition => partition, saved.GetValueOrDefault);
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
            _hasChanged |= _times.TryAdd(log.Partition, nowMs);
            // A time far in the future is from a wrong clock.
            if (Math.Abs(nowMs - _times[log.Partition]) >= intervalMs) due.Add(log);
        }
        return
        [
            .. due.OrderBy(log => _times[log.Partition])
                .ThenBy(log => log.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(log => log.Partition.Partition),
        ];
    }

    public void Verified(TopicPartition partition, long nowMs)
    {
        _times[partition] = nowMs;
        _hasChanged = true;
    }

    /// <exception cref="IOException">The file can't be written.</exception>
    public void Save()
    {
        if (_hasChanged) WholeFile.Write(_files, _path, Envelope.Wrap(EnvelopeKind.ScrubSchedule, salt: 0, Write), durable: true);
        _hasChanged = false;
    }

    private void Write(WireWriter wire)
    {
        foreach (var (partition, timeMs) in _times)
        {
            wire.String(partition.Topic, flexible: false);
            wire.Int32(partition.Partition);
            wire.Int64(timeMs);
        }
    }
}
