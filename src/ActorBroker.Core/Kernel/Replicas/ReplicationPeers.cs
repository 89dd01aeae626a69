using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>The brokers that one broker replicates with, and its partitions that have faults. An update reads only the topics that have
/// changed, so periodic checks cost nothing for idle partitions.</summary>
internal sealed class ReplicationPeers(BrokerId self)
{
    /// <summary>For each broker, the number of partitions that it follows from this broker. No count is zero.</summary>
    private readonly Dictionary<BrokerId, int> _followers = [];

    /// <summary>For each broker, the number of partitions that this broker follows from it. No count is zero.</summary>
    private readonly Dictionary<BrokerId, int> _leaders = [];

    private readonly Dictionary<TopicIdPartition, (TopicImage Topic, PartitionImage Partition)> _faulty = [];

    public MetadataImage Image { get; private set; } = MetadataImage.Empty;

    public IEnumerable<BrokerId> Followers => _followers.Keys;

    public IEnumerable<BrokerId> Leaders => _leaders.Keys;

    /// <summary>This broker's partitions in which any replica has a fault.</summary>
    public IEnumerable<(TopicImage Topic, PartitionImage Partition)> Faulty => _faulty.Values;

    /// <returns>False if the image is the one of the last call.</returns>
    public bool Update(MetadataImage image)
    {
        if (ReferenceEquals(image, Image)) return false;
        foreach (var (_, before, now) in image.TopicsChangedSince(Image))
        {
            if (before is not null) Count(before, -1);
            if (now is not null) Count(now, 1);
        }
        Image = image;
        return true;
    }

    private void Count(TopicImage topic, int step)
    {
        foreach (var partition in topic.Partitions)
        {
            if (!partition.Replicas.Contains(self)) continue;
            if (partition.Leader == self)
            {
                foreach (var replica in partition.Replicas) Add(_followers, replica, step);
            }
            else if (!partition.Leader.IsNone) Add(_leaders, partition.Leader, step);

            if (partition.Health.Faults.IsEmpty) continue;
            if (step > 0) _faulty[new(topic.Id, partition.Index)] = (topic, partition);
            else _faulty.Remove(new(topic.Id, partition.Index));
        }
    }

    private void Add(Dictionary<BrokerId, int> counts, BrokerId broker, int step)
    {
        if (broker == self) return;
        var count = counts.GetValueOrDefault(broker) + step;
        Invariant.Holds(count >= 0);
        if (count == 0) counts.Remove(broker);
        else counts[broker] = count;
    }
}
