using System.Collections.Immutable;
using ActorBroker.Protocol;
using static ActorBroker.Core.Balancing.Layout;

namespace ActorBroker.Core.Balancing;

/// <summary>Plans all moves of existing replicas, whether for rebalancing, decommissioning or a replication factor change.</summary>
/// <remarks>
/// The goals, of which a later one never harms an earlier one:
/// <list type="number">
/// <item>No replica is on a leaving broker, and each partition has its least number of replicas.</item>
/// <item>The replicas of each partition are spread evenly over the racks.</item>
/// <item>No replica could go from its broker to one with two replicas fewer.</item>
/// <item>The bytes of the brokers are near their average, as far as the exchange of two partitions helps.</item>
/// <item>The brokers are the preferred leaders of equally many partitions, which copies nothing.</item>
/// </list>
/// A replica moves only if a goal needs it, and then the partition with the fewest bytes that serves the goals. The same input gives the
/// same plan.
/// </remarks>
internal sealed class ReplicaBalance
{
    /// <summary>The bytes of a broker may differ from the average by this fraction of it, or by <see cref="MinSlackBytes"/>.</summary>
    private const int SlackFraction = 10;

    private const long MinSlackBytes = 16 << 20;

    /// <summary>The plan skips an exchange if it would need more than this many of that size to even out two brokers.</summary>
    private const int MaxExchanges = 10_000;

    private readonly Layout _layout;
    private readonly long _averageBytes;
    private readonly long _slackBytes;
    private readonly int _averageCount;

    private ReplicaBalance(ClusterLoad load)
    {
        _layout = new Layout(load);
        foreach (var partition in _layout.Partitions) Complete(partition);
        var hosts = Math.Max(_layout.Usable.Length, 1);
        _averageBytes = _layout.Usable.Sum(h => h.Bytes) / hosts;
        _averageCount = _layout.Usable.Sum(h => h.Count) / hosts;
        _slackBytes = Math.Max(_averageBytes / SlackFraction, MinSlackBytes);
    }

    /// <summary>Reaches only the first goal. The new replicas go where the other goals want them, and all other replicas stay.</summary>
    /// <param name="maxSteps">Limits the work for the other goals.</param>
    public static ImmutableArray<ReplicaMove> Repair(ClusterLoad load, int maxSteps = int.MaxValue)
    {
        var balance = new ReplicaBalance(load);
        while (maxSteps-- > 0 && balance.EvenCounts(onlyNew: true))
        {
        }
        return balance.Moves(balance.Replicas());
    }

    /// <summary>Gives each partition of a topic this number of replicas, as far as there are usable brokers. It only adds or only removes
    /// replicas of a partition, and changes no other topic.</summary>
    public static ImmutableArray<ReplicaMove> Resize(ClusterLoad load, string topic, int replicationFactor)
    {
        Invariant.Holds(replicationFactor >= 1);
        // A decommission moves the replicas of its broker itself.
        var brokers = load.Brokers.Select(b => b.Use == BrokerUse.Leaving ? b with { Use = BrokerUse.Away } : b);
        var partitions = load.Partitions.Select(
            p => p.Id.Topic == topic ? p with { MinReplicas = replicationFactor, MaxReplicas = replicationFactor } : p);
        return Repair(new([.. brokers], [.. partitions]));
    }

    /// <summary>Reaches all goals.</summary>
    /// <param name="maxSteps">Limits the work for the last three goals. The next plan continues the work.</param>
    public static ImmutableArray<ReplicaMove> Plan(ClusterLoad load, int maxSteps = int.MaxValue)
    {
        var balance = new ReplicaBalance(load);
        foreach (var partition in balance._layout.Partitions)
            while (balance.SpreadOverRacks(partition))
            {
            }
        var steps = maxSteps;
        while (steps-- > 0 && (balance.EvenCounts(onlyNew: false) || balance.EvenBytes()))
        {
        }
        return balance.Moves(balance.WithEvenLeaders(maxSteps));
    }

    private void Complete(Placed partition)
    {
        foreach (var leaving in partition.Hosts.Where(h => h.Use == BrokerUse.Leaving).ToList())
            if (BestFor(partition, leaving) is { } other) partition.Move(leaving, other);
        while (partition.Hosts.Count < partition.Before.MinReplicas && BestFor(partition, null) is { } added) partition.Add(added);
        while (partition.Hosts.Count > partition.Before.MaxReplicas) partition.Remove(LeastNeeded(partition));
    }

    /// <summary>Replicas that are out of sync go first, so the remaining ones have all acknowledged records.</summary>
    private static Host LeastNeeded(Placed partition) => partition.Hosts.MaxBy(h => (
        !partition.Before.Isr.Contains(h.Id), h.Use != BrokerUse.Usable, h.Id != partition.Before.Leader, partition.InRackOf(h, h),
        h != partition.Hosts[0], h.Count, h.CountOfTopic(partition)))!;

    /// <returns>Null if all usable brokers have a replica of the partition.</returns>
    private Host? BestFor(Placed partition, Host? replaced) => _layout.Usable.Where(h => !partition.IsOn(h))
        .MinBy(h => (partition.InRackOf(h, replaced), h.Count, h.CountOfTopic(partition), h.Bytes));

    private bool SpreadOverRacks(Placed partition)
    {
        if (partition.Before.Isr.IsEmpty) return false;
        var from = partition.Hosts.Where(h => h.Use == BrokerUse.Usable).MaxBy(h => (partition.InRackOf(h, h), h.Count, h.Bytes));
        if (from is null || BestFor(partition, from) is not { } to) return false;
        if (partition.InRackOf(to, from) >= partition.InRackOf(from, from)) return false;
        partition.Move(from, to);
        return true;
    }

    /// <summary>Moves one replica to a broker that has at least two fewer.</summary>
    private bool EvenCounts(bool onlyNew)
    {
        var hosts = _layout.Usable.OrderBy(h => (h.Count, h.Bytes)).ToArray();
        foreach (var to in hosts)
        {
            // If each further replica has this size, the broker ends with enough bytes, and no exchange must follow.
            var wantedBytes = Math.Max(_averageBytes - (_slackBytes / 2) - to.Bytes, 0) / Math.Max(_averageCount - to.Count, 1);
            foreach (var from in Enumerable.Reverse(hosts).TakeWhile(h => h.Count >= to.Count + 2))
            {
                // The load of a topic is often that of its partitions, so a broker must not get the whole of one topic.
                var partition = from.Partitions.Where(p => (!onlyNew || p.IsNewOn(from)) && p.MayMove(from, to)).MinBy(p => (
                    !p.IsNewOn(from), from.CountOfTopic(p) <= to.CountOfTopic(p), Math.Abs(p.SizeBytes - wantedBytes),
                    to.CountOfTopic(p) - from.CountOfTopic(p)));
                if (partition is null) continue;
                partition.Move(from, to);
                return true;
            }
        }
        return false;
    }

    /// <summary>Exchanges a large partition of a broker with many bytes for a small partition of a broker with few.</summary>
    private bool EvenBytes()
    {
        var hosts = _layout.Usable.OrderBy(h => h.Bytes).ToArray();
        foreach (var heavy in Enumerable.Reverse(hosts))
            foreach (var light in hosts.TakeWhile(h => heavy.Bytes - h.Bytes > 2 * _slackBytes))
            {
                if (light.Partitions.Reverse().FirstOrDefault(p => p.MayMove(light, heavy)) is not { } small) continue;
                var gap = heavy.Bytes - light.Bytes;
                // Partitions of similar sizes would copy much and change little. A partition that is too large only reverses the gap.
                var large = heavy.Partitions.Where(p => p.MayMove(heavy, light))
                    .Where(p => p.SizeBytes > 2 * small.SizeBytes && p.SizeBytes - small.SizeBytes <= gap / 4 * 3)
                    .MinBy(p => Math.Abs((gap / 2) - (p.SizeBytes - small.SizeBytes)));
                if (large is null || large.SizeBytes - small.SizeBytes < gap / MaxExchanges) continue;
                large.Move(heavy, light);
                small.Move(light, heavy);
                return true;
            }
        return false;
    }

    private ImmutableArray<BrokerId>[] Replicas() => [.. _layout.Partitions.Select(p => p.Hosts.Select(h => h.Id).ToImmutableArray())];

    private ImmutableArray<BrokerId>[] WithEvenLeaders(int maxSteps)
    {
        var replicas = Replicas();
        var free = _layout.Partitions.Where(p => p.Hosts.All(h => h.Use == BrokerUse.Usable)).ToList();
        foreach (var (partition, ordered) in free.Zip(LeaderBalance.Even([.. free.Select(p => replicas[p.Rank])], maxSteps)))
            replicas[partition.Rank] = ordered;
        return replicas;
    }

    private ImmutableArray<ReplicaMove> Moves(ImmutableArray<BrokerId>[] replicas) =>
    [
        .. _layout.Partitions.Select(p => new ReplicaMove(p.Before.Id, p.Before.Replicas, replicas[p.Rank], p.SizeBytes))
            .Where(move => !move.From.SequenceEqual(move.To))
            .OrderBy(move => move.Partition.Topic, StringComparer.Ordinal).ThenBy(move => move.Partition.Partition),
    ];
}
