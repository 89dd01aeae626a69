using ActorBroker.Protocol;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>A partition that a group reads.</summary>
/// <param name="StandsStill">How long the committed offset has been the same.</param>
/// <param name="Arriving">Records that are appended in each second.</param>
internal sealed record PartitionPace(GroupLag Lag, TimeSpan StandsStill, double Arriving);

/// <param name="Command">A command of actorbroker that helps, or null if there is none.</param>
/// <param name="Record">The record that the advice is about, if it is about one.</param>
internal sealed record Advice(string Text, string? Command = null, TopicPartition? Partition = null, long? Record = null);

/// <summary>Says what helps a group that lags behind.</summary>
internal static class LagAdvisor
{
    /// <summary>A younger lag needs no advice.</summary>
    private static readonly TimeSpan MinLag = TimeSpan.FromSeconds(10);

    /// <summary>Much longer than the usual interval of automatic commits.</summary>
    private static readonly TimeSpan Stuck = TimeSpan.FromMinutes(1);

    /// <summary>A value is much larger than others if it exceeds them by this factor.</summary>
    private const int Much = 4;

    /// <param name="isShare">True for a share group, in which each partition can have many members.</param>
    public static IEnumerable<Advice> For(string group, IReadOnlyList<PartitionPace> partitions, int members, bool isShare = false)
    {
        if (members == 0 && partitions.Any(p => p.Lag.Records > 0)) return [new("No member runs. Start the programs of this group.")];
        var behind = partitions.Where(p => p.Lag.Records > 0 && (p.Lag.Time is null || p.Lag.Time >= MinLag)).ToList();
        if (behind.Count == 0) return [];
        if (isShare) return [new("The members are too slow. Start more of them: a share group can have more members than partitions.")];
        if (behind.Count > 1 && behind.TrueForAll(p => p.StandsStill >= Stuck))
            return [new("No member has committed an offset for a while. The programs may wait for something that all of them need, "
                + "such as a database.")];
        if (StuckPartition(behind) is { } stuck) return [StuckAt(group, stuck)];
        if (SlowMember(behind, partitions) is { } slow) return [slow];
        if (FrequentKey(behind, partitions) is { } key) return [key];
        return [members < partitions.Count
            ? new($"The members are too slow, and they share {partitions.Count} partitions. Start more of them: "
                + $"up to {partitions.Count} can work at once, now there are {members}.")
            : MorePartitions(behind, partitions)];
    }

    /// <summary>The partition that stands still for much longer than all others. A slow member reads its partitions in turn, so each of
    /// them stands still for a while, and skipping a record would only lose it.</summary>
    private static PartitionPace? StuckPartition(List<PartitionPace> behind)
    {
        var longest = behind.OrderByDescending(p => p.StandsStill).ToList();
        return longest[0] is { Lag: { Current: not null, Member: not null } } first && first.StandsStill >= Stuck
            && (longest.Count == 1 || first.StandsStill >= Much * longest[1].StandsStill) ? first : null;
    }

    private static Advice StuckAt(string group, PartitionPace partition)
    {
        var (id, offset) = (partition.Lag.Partition, partition.Lag.Current!.Value.Value);
        return new(
            $"{id} stands still at offset {offset}. Its member {partition.Lag.Member!.ClientId} may fail at this record again and again. "
                + "Look at the record. To skip it, stop the group's members and move the offset:",
            $"actorbroker groups reset-offsets {Shell.Quote(group)} --topic {id.Topic}:{id.Partition} --to-offset {offset + 1} --execute",
            id, offset);
    }

    /// <summary>Returns advice if one member's average lag per partition is much larger than that of the other members.</summary>
    private static Advice? SlowMember(List<PartitionPace> behind, IReadOnlyList<PartitionPace> all)
    {
        var members = all.Where(p => p.Lag.Member is not null).GroupBy(p => p.Lag.Member!.MemberId)
            .Select(m => (Member: m.First().Lag.Member!, Average: m.Average(p => p.Lag.Records ?? 0), Arriving: m.Average(p => p.Arriving)))
            .OrderByDescending(m => m.Average).ToList();
        if (members.Count < 2 || members[0].Average <= Much * members.Skip(1).Average(m => m.Average)) return null;
        // The member only has more records to process.
        if (members[0].Arriving > Much * members.Skip(1).Average(m => m.Arriving)) return null;
        var (slow, share) = (members[0].Member, behind.Count(p => p.Lag.Member?.MemberId == members[0].Member.MemberId));
        return new($"Member {slow.ClientId} at {slow.ClientHost.TrimStart('/')} is slower than the others: "
            + $"its {share} partitions have most of the lag. Check this program and its machine.");
    }

    private static Advice? FrequentKey(List<PartitionPace> behind, IReadOnlyList<PartitionPace> all)
    {
        var worst = behind.MaxBy(p => p.Lag.Records)!;
        var others = all.Where(p => p != worst && p.Lag.Partition.Topic == worst.Lag.Partition.Topic).ToList();
        if (others.Count == 0 || worst.Arriving < 1 || worst.Arriving <= Much * others.Average(p => p.Arriving)) return null;
        return new(
            $"{worst.Lag.Partition} gets {worst.Arriving:F0} records/s, the other partitions {others.Average(p => p.Arriving):F0} on "
            + "average: many records have the same key. Use a key with more values, or none.", Partition: worst.Lag.Partition);
    }

    private static Advice MorePartitions(List<PartitionPace> behind, IReadOnlyList<PartitionPace> all)
    {
        var topic = behind.GroupBy(p => p.Lag.Partition.Topic).MaxBy(t => t.Sum(p => p.Lag.Records))!.Key;
        var count = all.Count(p => p.Lag.Partition.Topic == topic);
        return new(
            "The members are too slow, and each has at most one partition. Add partitions, then start more members. "
            + "Keys will move to other partitions.",
            $"actorbroker topics alter {topic} --partitions {2 * count}");
    }
}
