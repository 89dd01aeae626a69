namespace ActorBroker.Protocol.Assignors;

/// <summary>
/// Divides each topic by itself: of n partitions, each of m subscribed members gets n / m consecutive ones, and the first n % m members get
/// one more. So a member gets the same partition numbers of topics that are partitioned alike.
/// </summary>
/// <remarks>
/// If racks matter, members first get partitions that have a replica on their rack (KIP-881). This changes neither how many partitions a
/// member gets, nor that it gets the same numbers of topics with the same subscribers and number of partitions.
/// </remarks>
internal sealed class RangeAssignor : IAssignor
{
    public string Name => "range";

    public IReadOnlyDictionary<string, List<TopicPartition>> Assign(
        IReadOnlyCollection<AssignableTopic> topics, IReadOnlyCollection<MemberSubscription> members)
    {
        var ordered = MemberSubscription.InOrder(members);
        AssignableTopic[] sorted = [.. topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)];
        var subscribers = Subscribers.Of(sorted, ordered);
        RangesOfTopic[] ranges = [.. sorted.Select((topic, i) => new RangesOfTopic(topic, subscribers[i], ordered))];
        if (ranges.Any(each => each.RacksMatter)) AssignWithinRacks(ranges);

        var assignment = members.ToDictionary(m => m.MemberId, _ => new List<TopicPartition>());
        foreach (var topic in ranges)
        {
            topic.AssignRest();
            topic.AddTo(assignment);
        }
        return assignment;
    }

    private static void AssignWithinRacks(RangesOfTopic[] topics)
    {
        foreach (var alike in topics.GroupBy(topic => topic, RangesOfTopic.Copartitioned))
        {
            RangesOfTopic[] together = [.. alike];
            if (together.Length > 1) AssignTogether(together);
            else if (together[0].RacksMatter) together[0].AssignWithinRacks();
        }
    }

    /// <summary>Assigns each partition number of all these topics to one member whose rack has them all, if there is one.</summary>
    private static void AssignTogether(RangesOfTopic[] topics)
    {
        for (var partition = 0; partition < topics[0].Partitions; partition++)
        {
            for (var member = 0; member < topics[0].Members; member++)
            {
                if (!Array.TrueForAll(topics, topic => topic.HasRoom(member) && topic.MatchesRack(member, partition))) continue;
                foreach (var topic in topics) topic.Assign(partition, member);
                break;
            }
        }
    }
}
