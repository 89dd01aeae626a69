using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Balancing;

/// <summary>Chooses the preferred leader of each partition, so that all brokers lead equally many.</summary>
/// <remarks>
/// At first each partition gets the replica that leads the fewest. Then, while a broker leads two partitions more than another one, the
/// search looks for a chain of brokers between them, in which each one can give a partition to the next. Without a chain, the numbers can't
/// be more equal. If replicas are spread evenly, the numbers of leaders differ by one at most.
/// </remarks>
internal static class LeaderBalance
{
    /// <param name="leads">The number of the topic's partitions that each broker already leads.</param>
    /// <param name="tieBreak">Among brokers with equal numbers, the broker with the lowest value here leads.</param>
    public static ImmutableArray<ImmutableArray<BrokerId>> Order(
        ImmutableArray<ImmutableArray<BrokerId>> replicas, Dictionary<BrokerId, int> leads, Dictionary<BrokerId, int> tieBreak)
    {
        var leaders = new BrokerId[replicas.Length];
        for (var i = 0; i < leaders.Length; i++)
        {
            leaders[i] = replicas[i].MinBy(b => (leads.GetValueOrDefault(b), tieBreak.GetValueOrDefault(b), b));
            leads[leaders[i]] = leads.GetValueOrDefault(leaders[i]) + 1;
            tieBreak[leaders[i]] = tieBreak.GetValueOrDefault(leaders[i]) + 1;
        }
        while (Improve(replicas, leaders, leads))
        {
        }
        return LedBy(leaders, replicas);
    }

    /// <summary>Starts from the present preferred leaders, so that no more of them change than the balance needs.</summary>
    public static ImmutableArray<ImmutableArray<BrokerId>> Even(ImmutableArray<ImmutableArray<BrokerId>> replicas, int maxSteps)
    {
        BrokerId[] leaders = [.. replicas.Select(all => all[0])];
        var leads = leaders.CountBy(leader => leader).ToDictionary();
        while (maxSteps-- > 0 && Improve(replicas, leaders, leads))
        {
        }
        return LedBy(leaders, replicas);
    }

    private static ImmutableArray<ImmutableArray<BrokerId>> LedBy(BrokerId[] leaders, ImmutableArray<ImmutableArray<BrokerId>> replicas) =>
        [.. replicas.Select((all, i) => all.Remove(leaders[i]).Insert(0, leaders[i]))];

    private static bool Improve(
        ImmutableArray<ImmutableArray<BrokerId>> replicas, BrokerId[] leaders, Dictionary<BrokerId, int> leads)
    {
        var ledBy = new Dictionary<BrokerId, List<int>>();
        for (var i = 0; i < leaders.Length; i++)
            if (ledBy.TryGetValue(leaders[i], out var led)) led.Add(i);
            else ledBy[leaders[i]] = [i];
        var least = replicas.Length == 0 ? 0 : replicas.SelectMany(r => r).Distinct().Min(b => leads.GetValueOrDefault(b));
        foreach (var from in ledBy.Keys.Where(b => leads[b] >= least + 2).OrderByDescending(b => leads[b]).ThenBy(b => b))
            if (MoveAlongChain(from, replicas, leaders, leads, ledBy)) return true;
        return false;
    }

    /// <summary>Searches, breadth first, for a broker that leads at least two partitions fewer than <paramref name="from"/>.</summary>
    private static bool MoveAlongChain(
        BrokerId from, ImmutableArray<ImmutableArray<BrokerId>> replicas, BrokerId[] leaders, Dictionary<BrokerId, int> leads,
        Dictionary<BrokerId, List<int>> ledBy)
    {
        var reachedBy = new Dictionary<BrokerId, int> { [from] = -1 };
        var queue = new Queue<BrokerId>([from]);
        while (queue.TryDequeue(out var broker))
            foreach (var partition in ledBy.GetValueOrDefault(broker, []))
                foreach (var next in replicas[partition])
                {
                    if (!reachedBy.TryAdd(next, partition)) continue;
                    if (leads.GetValueOrDefault(next) > leads[from] - 2)
                    {
                        queue.Enqueue(next);
                        continue;
                    }
                    leads[from]--;
                    leads[next] = leads.GetValueOrDefault(next) + 1;
                    for (var to = next; to != from;)
                    {
                        var moved = reachedBy[to];
                        (leaders[moved], to) = (to, leaders[moved]);
                    }
                    return true;
                }
        return false;
    }
}
