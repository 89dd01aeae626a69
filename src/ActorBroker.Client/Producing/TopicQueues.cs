using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;

namespace ActorBroker.Client.Producing;

/// <summary>The partitions of a topic, and the choice among them.</summary>
internal sealed class TopicQueues(string name)
{
    private PartitionQueue[] _partitions = [];
    private int _count;
    private int[] _available = [];
    private int _sticky = -1;

    public string Name { get; } = name;

    /// <summary>The number of partitions.</summary>
    public int Count => _count;

    /// <summary>All partitions, including those that are gone because the topic was re-created with fewer. Their batches time
    /// out.</summary>
    public IReadOnlyList<PartitionQueue> Partitions => _partitions;

    /// <summary>The partitions that have a leader.</summary>
    public ReadOnlySpan<int> Available => _available;

    /// <exception cref="KafkaException">The partition does not exist.</exception>
    public PartitionQueue Choose(in ProducerRecord record, Random random)
    {
        var index = record.Partition ?? (record.Key is { } key ? Murmur2.PartitionOf(key.Span, _count) : Sticky(random));
        return (uint)index < (uint)_count
            ? _partitions[index]
            : throw new KafkaException(
                ErrorCode.UnknownTopicOrPartition, $"Topic '{Name}' has partitions 0 to {_count - 1}; partition {index} does not exist");
    }

    /// <param name="leaderOf">Finds the queue of a broker.</param>
    /// <param name="create">Creates the queue of a new partition.</param>
    public void Update(MetadataResponse.Topic topic, Func<BrokerId, BrokerQueue?> leaderOf, Func<TopicPartition, PartitionQueue> create)
    {
        _count = topic.Partitions.Length; // The partitions are sorted and have no gaps.
        if (_count > _partitions.Length)
            _partitions =
                [.. _partitions, .. Enumerable.Range(_partitions.Length, _count - _partitions.Length).Select(p => create(new(Name, p)))];
        foreach (var partition in topic.Partitions)
            if ((uint)partition.Index < (uint)_count) _partitions[partition.Index].MoveTo(leaderOf(partition.LeaderId));
        foreach (var missing in _partitions.AsSpan(_count)) missing.MoveTo(null);
        _available = [.. _partitions.Where(p => p.Leader is not null).Select(p => p.Partition.Partition)];
        _sticky = -1;
    }

    /// <summary>Records without a key go to one partition until its batch is closed, then to another (KIP-480).</summary>
    private int Sticky(Random random)
    {
        if (_sticky >= 0 && _partitions[_sticky].Open is not null) return _sticky;
        return _sticky = _available.Length > 0 ? _available[random.Next(_available.Length)] : random.Next(_count);
    }
}
