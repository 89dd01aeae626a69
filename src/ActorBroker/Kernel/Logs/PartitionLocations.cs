using System.Diagnostics.CodeAnalysis;
using ActorBroker.Journal.Directories;
using ActorBroker.Protocol;

namespace ActorBroker.Logs;

/// <summary>Maps each partition to its data directory, and counts the partitions of each directory.</summary>
internal sealed class PartitionLocations
{
    private readonly Dictionary<TopicPartition, LogDirectory> _homes = [];
    private readonly Dictionary<LogDirectory, int> _counts = [];

    public bool Contains(TopicPartition partition) => _homes.ContainsKey(partition);

    public bool TryGet(TopicPartition partition, [NotNullWhen(true)] out LogDirectory? home) => _homes.TryGetValue(partition, out home);

    /// <summary>Includes partitions whose log is not open yet, so that those created together are spread evenly.</summary>
    public int CountIn(LogDirectory directory) => _counts.GetValueOrDefault(directory);

    /// <summary>Adds the partition, or moves it from its former directory.</summary>
    public void Set(TopicPartition partition, LogDirectory home)
    {
        Remove(partition, out _);
        _homes.Add(partition, home);
        _counts[home] = CountIn(home) + 1;
    }

    public bool Remove(TopicPartition partition, [NotNullWhen(true)] out LogDirectory? home)
    {
        if (!_homes.Remove(partition, out home)) return false;
        _counts[home]--;
        return true;
    }
}
