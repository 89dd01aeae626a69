using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <param name="Partitions">The offsets of each partition, by its index.</param>
internal readonly record struct ConsumedTopic(TopicId Topic, ImmutableArray<ConsumedPartition> Partitions);

/// <summary>The lowest and the highest offset that the groups have committed in a partition.</summary>
internal readonly record struct ConsumedPartition(Offset Lowest, Offset Highest)
{
    public static ConsumedPartition Of(ConsumedPartition a, ConsumedPartition b) =>
        new(Offset.Min(a.Lowest, b.Lowest), Offset.Max(a.Highest, b.Highest));
}

/// <summary>The leader epoch of a partition in which a position was last stored. It has finished no record of a later epoch.</summary>
internal readonly record struct PositionEpoch(TopicId Topic, int Partition, Epoch Epoch);

/// <summary>Finds the records that all groups have consumed, for <c>retention.consumed</c>.</summary>
internal sealed class ConsumedOffsets
{
    private readonly Dictionary<TopicId, ImmutableArray<ConsumedPartition>> _topics = [];
    private readonly Dictionary<(TopicId Topic, int Partition), Epoch> _oldestEpochs = [];

    public ImmutableArray<ConsumedTopic> All => [.. _topics.Select(each => new ConsumedTopic(each.Key, each.Value))];

    /// <summary>Returns whether any group has offsets in the topic.</summary>
    public bool Contains(TopicId topic) => _topics.ContainsKey(topic);

    /// <summary>Adds one group.</summary>
    /// <param name="committed">The group's offsets in this topic. If there are any, the group still needs all records of the other
    /// partitions.</param>
    public void Add(TopicId topic, int partitions, IEnumerable<(int Partition, Offset Offset)> committed)
    {
        var consumed = new ConsumedPartition[partitions];
        var isUsed = false;
        foreach (var (partition, offset) in committed)
        {
            isUsed = true;
            if (partition < partitions) consumed[partition] = new(offset, offset);
        }
        if (isUsed) Add(new(topic, [.. consumed]));
    }

    /// <summary>Adds the groups of another coordinator. If it does not know the last partitions yet, their records stay.</summary>
    public void Add(ConsumedTopic others) => _topics[others.Topic] = _topics.TryGetValue(others.Topic, out var known)
        ? [.. known.Zip(others.Partitions, ConsumedPartition.Of)]
        : others.Partitions;

    public void AddEpoch(PositionEpoch position)
    {
        var oldest = LastEpochOf(position.Topic, position.Partition);
        if (oldest.IsNone || position.Epoch < oldest) _oldestEpochs[(position.Topic, position.Partition)] = position.Epoch;
    }

    /// <summary>Returns the last leader epoch whose records all positions may have finished, or none if no position limits it.</summary>
    public Epoch LastEpochOf(TopicId topic, int partition) => _oldestEpochs.GetValueOrDefault((topic, partition), Epoch.None);

    /// <param name="end">The high watermark. A higher committed offset may belong to a deleted topic with the same name, so that group
    /// still needs all records. After a failover it may also be a new offset, which counts as soon as the high watermark has reached
    /// it.</param>
    /// <returns>The offset before which all groups have consumed the records, or zero if there is no group.</returns>
    public Offset Of(TopicId topic, int partition, Offset end) =>
        _topics.TryGetValue(topic, out var known) && partition < known.Length && known[partition].Highest <= end
            ? known[partition].Lowest
            : Offset.Zero;
}
