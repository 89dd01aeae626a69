namespace ActorBroker.Protocol.Assignors;

/// <summary>The members that subscribe to each topic, as positions in the list of members.</summary>
internal static class Subscribers
{
    /// <returns>For each topic, ascending positions without duplicates.</returns>
    public static List<int>[] Of(IReadOnlyList<AssignableTopic> topics, IReadOnlyList<MemberSubscription> members)
    {
        var positions = new Dictionary<string, int>(topics.Count);
        for (var i = 0; i < topics.Count; i++) positions.Add(topics[i].Name, i);
        var subscribers = new List<int>[topics.Count];
        for (var i = 0; i < topics.Count; i++) subscribers[i] = [];
        for (var member = 0; member < members.Count; member++)
            foreach (var name in members[member].Topics)
                if (positions.TryGetValue(name, out var topic) && (subscribers[topic].Count == 0 || subscribers[topic][^1] != member))
                    subscribers[topic].Add(member);
        return subscribers;
    }
}
