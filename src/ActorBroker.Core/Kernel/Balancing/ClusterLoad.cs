using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Balancing;

/// <summary>The brokers and partitions for which <see cref="ReplicaBalance"/> makes a plan.</summary>
internal sealed record ClusterLoad(ImmutableArray<ClusterLoad.Broker> Brokers, ImmutableArray<ClusterLoad.Partition> Partitions)
{
    /// <param name="Rack">The rack, or null if the broker is a rack of its own.</param>
    public sealed record Broker(BrokerId Id, string? Rack, BrokerUse Use);

    /// <param name="Replicas">The brokers of the partition. The preferred leader comes first.</param>
    /// <param name="Isr">The in-sync replicas. The list is empty if the partition has no leader from which a new replica could
    /// copy.</param>
    public sealed record Partition(TopicPartition Id, ImmutableArray<BrokerId> Replicas, ImmutableArray<BrokerId> Isr, long SizeBytes)
    {
        /// <summary>The plan adds replicas up to this number, if there are enough brokers.</summary>
        public int MinReplicas { get; init; }

        /// <summary>The plan removes replicas down to this number.</summary>
        public int MaxReplicas { get; init; } = int.MaxValue;

        /// <summary>The current leader, if it is known. A plan that removes replicas keeps this one where possible.</summary>
        public BrokerId Leader { get; init; } = BrokerId.None;
    }

    /// <summary>The partitions for which a balance must wait, because a replica that could catch up is not in sync. Copying would slow
    /// that replica down.</summary>
    public IEnumerable<Partition> Lagging()
    {
        var leaving = Brokers.Where(b => b.Use == BrokerUse.Leaving).Select(b => b.Id).ToHashSet();
        return Partitions.Where(p => p.Replicas.Any(r => !p.Isr.Contains(r) && !leaving.Contains(r)));
    }
}

/// <summary>What a plan may do with a broker.</summary>
internal enum BrokerUse
{
    /// <summary>The broker gives and gets replicas.</summary>
    Usable,

    /// <summary>The broker keeps its replicas, and gets no others.</summary>
    Away,

    /// <summary>All replicas of the broker move to other brokers.</summary>
    Leaving,
}

/// <summary>The change of one partition's replicas.</summary>
internal sealed record ReplicaMove(TopicPartition Partition, ImmutableArray<BrokerId> From, ImmutableArray<BrokerId> To, long SizeBytes)
{
    /// <summary>The new replicas. The list is empty if the move only reorders or removes replicas.</summary>
    public ImmutableArray<BrokerId> Added => To.RemoveRange(From);

    public long CopiedBytes => SizeBytes * Added.Length;
}
