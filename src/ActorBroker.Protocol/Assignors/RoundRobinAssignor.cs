namespace ActorBroker.Protocol.Assignors;

/// <summary>Assigns the partitions of all topics to the members in turn, and skips members that do not subscribe to the topic.</summary>
internal sealed class RoundRobinAssignor : IAssignor
{
    public string Name => "roundrobin";

    public IReadOnlyDictionary<string, List<TopicPartition>> Assign(
        IReadOnlyCollection<AssignableTopic> topics, IReadOnlyCollection<MemberSubscription> members)
    {
        var assignment = members.ToDictionary(m => m.MemberId, _ => new List<TopicPartition>());
        var ordered = MemberSubscription.InOrder(members);
        AssignableTopic[] sorted = [.. topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)];
        var subscribers = Subscribers.Of(sorted, ordered);
        var last = -1;
        for (var topic = 0; topic < sorted.Length; topic++)
        {
            var subscribed = subscribers[topic];
            if (subscribed.Count == 0) continue;
            var turn = subscribed.FindIndex(member => member > last); // With -1 the turn starts again at the first subscriber.
            for (var partition = 0; partition < sorted[topic].Partitions; partition++, turn++)
            {
                if (turn < 0 || turn == subscribed.Count) turn = 0;
                last = subscribed[turn];
                assignment[ordered[last].MemberId].Add(new(sorted[topic].Name, partition));
            }
        }
        return assignment;
    }
}
