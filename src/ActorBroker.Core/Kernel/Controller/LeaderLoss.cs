using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>The partitions that lose their leader by a change and get no other leader. The controller logs them.</summary>
/// <param name="First">The first of these partitions.</param>
/// <param name="Complete">The brokers that have all committed records of the first partition. None of them can lead now.</param>
internal sealed record LeaderLoss(int Count, TopicPartition First, ImmutableArray<BrokerId> Complete)
{
    /// <param name="before">The image before the events.</param>
    /// <returns>Null if no partition loses its leader.</returns>
    public static LeaderLoss? In(MetadataImage before, ImmutableArray<MetadataEvent> events)
    {
        LeaderLoss? loss = null;
        foreach (var change in events.OfType<MetadataEvent.PartitionsChanged>())
        {
            if (!before.TopicsById.TryGetValue(change.Topic, out var topic)) continue;
            foreach (var partition in change.Partitions)
            {
                if (!partition.Leader.IsNone || topic.Partitions[partition.Index].Leader.IsNone) continue;
                loss = loss is null
                    ? new LeaderLoss(1, new TopicPartition(topic.Name, partition.Index), CompleteOf(partition))
                    : loss with { Count = loss.Count + 1 };
            }
        }
        return loss;
    }

    private static ImmutableArray<BrokerId> CompleteOf(PartitionImage partition)
    {
        ImmutableArray<BrokerId> known = [.. partition.Isr, .. partition.Elr];
        return known.IsEmpty ? partition.LastKnownElr : known;
    }
}
