using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>How many replicas each broker has, and of how many partitions it is the preferred leader. The type is immutable.</summary>
internal sealed class ReplicaCounts
{
    public static readonly ReplicaCounts None = new(ImmutableDictionary<BrokerId, (int, int)>.Empty);

    private readonly ImmutableDictionary<BrokerId, (int Replicas, int Preferred)> _counts;

    private ReplicaCounts(ImmutableDictionary<BrokerId, (int, int)> counts) => _counts = counts;

    public (int Replicas, int Preferred) Of(BrokerId broker) => _counts.GetValueOrDefault(broker);

    /// <summary>Returns the counts after the partitions of one topic were replaced.</summary>
    public ReplicaCounts Replace(ImmutableArray<PartitionImage> before, ImmutableArray<PartitionImage> now)
    {
        ImmutableDictionary<BrokerId, (int Replicas, int Preferred)>.Builder? counts = null;
        for (var i = 0; i < Math.Max(before.Length, now.Length); i++)
        {
            var removed = i < before.Length ? before[i].Replicas : [];
            var added = i < now.Length ? now[i].Replicas : [];
            if (removed.AsSpan().SequenceEqual(added.AsSpan())) continue;
            Count(removed, -1);
            Count(added, 1);
        }
        return counts is null ? this : new(counts.ToImmutable());

        void Count(ImmutableArray<BrokerId> brokers, int step)
        {
            counts ??= _counts.ToBuilder();
            foreach (var broker in brokers)
            {
                var (replicas, preferred) = counts.GetValueOrDefault(broker);
                counts[broker] = (replicas + step, broker == brokers[0] ? preferred + step : preferred);
            }
        }
    }
}
