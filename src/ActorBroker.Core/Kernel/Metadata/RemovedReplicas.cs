using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>The latest topic deletions and reassignments. They tell a broker that was down which of its folders are obsolete. A replica's
/// mere absence from the metadata doesn't, because the metadata may have been rolled back.</summary>
/// <param name="All">The oldest come first.</param>
internal sealed record RemovedReplicas(ImmutableList<MetadataEvent.ReplicaRemoved> All)
{
    public const int MaxCount = 10_000;

    /// <summary>Stands for all partitions of a deleted topic.</summary>
    private const int AllPartitions = -1;

    public static readonly RemovedReplicas None = new([]);

    /// <summary>Adds what an event removes from an image.</summary>
    public RemovedReplicas After(MetadataImage image, MetadataEvent change) => change switch
    {
        MetadataEvent.ReplicaRemoved removed => With([removed]),
        MetadataEvent.TopicDeleted(var topic) => With([new(topic, AllPartitions, BrokerId.None)]),
        MetadataEvent.PartitionsChanged changed => With(
            from partition in changed.Partitions
            from broker in image.TopicsById[changed.Topic].Partitions[partition.Index].Replicas
            where !partition.Replicas.Contains(broker)
            select new MetadataEvent.ReplicaRemoved(changed.Topic, partition.Index, broker)),
        _ => this,
    };

    /// <summary>Returns a predicate that is true if the broker's replica of a partition has been removed.</summary>
    public Func<TopicId, int, bool> Of(BrokerId broker)
    {
        var own = All.Where(each => each.Broker == broker || each.Partition == AllPartitions)
            .Select(each => (each.Topic, each.Partition)).ToHashSet();
        return (topic, partition) => own.Contains((topic, partition)) || own.Contains((topic, AllPartitions));
    }

    private RemovedReplicas With(IEnumerable<MetadataEvent.ReplicaRemoved> removed)
    {
        var all = All.AddRange(removed);
        return new(all.RemoveRange(0, Math.Max(all.Count - MaxCount, 0)));
    }
}
