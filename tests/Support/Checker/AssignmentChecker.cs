using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>
/// All members of a generation get their assignments from one plan of the group's leader, and no two members get the same
/// partition. If a group has no plans at all, the coordinator assigns its partitions. A generation may have several plans: if no member
/// received the first one, the coordinator may use its number again.
/// </summary>
internal static class AssignmentChecker
{
    public static IEnumerable<Anomaly> Check(ImmutableArray<PlannedAssignment> planned, ImmutableArray<ReceivedAssignment> received)
    {
        var plans = planned.ToLookup(plan => (plan.Group, plan.Generation));
        var led = planned.Select(plan => plan.Group).ToHashSet();
        return received.GroupBy(a => (a.Group, a.Generation)).SelectMany(generation =>
            Twice([.. generation])
                .Concat(led.Contains(generation.Key.Group) ? NotPlanned([.. generation], [.. plans[generation.Key]]) : []));
    }

    /// <summary>A partition has one owner at a time.</summary>
    public static IEnumerable<Anomaly> Owners(ImmutableArray<OwnedPartition> owned) =>
        owned.GroupBy(each => (each.Group, each.Partition)).SelectMany(ofPartition =>
        {
            var anomalies = new List<Anomaly>();
            var last = (OwnedPartition?)null;
            foreach (var next in ofPartition.OrderBy(each => each.StartNs))
            {
                if (last is not null && next.Member != last.Member && next.StartNs < last.EndNs)
                    anomalies.Add(new OwnedByTwo(next.Group, next.Partition, last.Member, next.Member, next.StartNs));
                if (last is null || next.EndNs > last.EndNs) last = next;
            }
            return anomalies;
        });

    private static IEnumerable<Anomaly> Twice(ImmutableArray<ReceivedAssignment> received)
    {
        var readers = new Dictionary<TopicPartition, string>();
        foreach (var (group, generation, member, partitions) in received)
            foreach (var partition in partitions)
                if (!readers.TryAdd(partition, member) && readers[partition] != member)
                    yield return new AssignedTwice(group, generation, partition, readers[partition], member);
    }

    private static IEnumerable<Anomaly> NotPlanned(ImmutableArray<ReceivedAssignment> received, ImmutableArray<PlannedAssignment> plans)
    {
        var plan = plans.MaxBy(p => received.Count(a => IsPlanned(a, p)));
        return received.Where(a => !IsPlanned(a, plan)).Select(a => new AssignmentNotPlanned(a.Group, a.Generation, a.Member));
    }

    private static bool IsPlanned(ReceivedAssignment received, PlannedAssignment? plan) =>
        plan is not null && plan.Members.TryGetValue(received.Member, out var partitions) && partitions.SequenceEqual(received.Partitions);
}
