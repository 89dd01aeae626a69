namespace ActorBroker.Protocol.Assignors;

/// <summary>Assigns the partitions of topics to the members of one group, as Kafka's Java client does. The same input gives the same
/// assignment.</summary>
internal interface IAssignor
{
    /// <summary>Kafka's name, as in <c>partition.assignment.strategy</c>.</summary>
    string Name { get; }

    /// <summary>Members keep their partitions while the group rebalances (KIP-429). So a partition of another member is assigned only after
    /// that member has revoked it, in the next rebalance.</summary>
    bool IsCooperative => false;

    /// <param name="topics">The existing topics, without duplicates.</param>
    /// <param name="members">The members, without duplicates.</param>
    /// <returns>The partitions of each member, possibly none. A partition has at most one owner.</returns>
    IReadOnlyDictionary<string, List<TopicPartition>> Assign(
        IReadOnlyCollection<AssignableTopic> topics, IReadOnlyCollection<MemberSubscription> members);
}

internal static class AssignorList
{
    /// <summary>The protocol of kafkajs that works as <see cref="RoundRobinAssignor"/>.</summary>
    public const string KafkaJsRoundRobin = "RoundRobinAssigner";

    public static readonly IReadOnlyList<IAssignor> All =
        [new RangeAssignor(), new RoundRobinAssignor(), new StickyAssignor(), new CooperativeStickyAssignor()];

    /// <param name="name">The assignor's name, or the name of Kafka's class, as in a Java client's configuration.</param>
    public static IAssignor? Find(string name)
    {
        var last = name[(name.LastIndexOf('.') + 1)..];
        return All.FirstOrDefault(a => a.Name == name || string.Equals(ClassOf(a), last, StringComparison.OrdinalIgnoreCase));
    }

    private static string ClassOf(IAssignor assignor) => assignor.Name.Replace("-", "", StringComparison.Ordinal) + "Assignor";

    /// <param name="name">A value of <c>group.consumer.assignors</c>. Kafka's <c>uniform</c> divides like <c>sticky</c>.</param>
    public static IAssignor OfConsumerGroup(string name) => All.First(a => a.Name == (name == "uniform" ? "sticky" : name));

    /// <param name="protocol">The protocol that the members of a group chose.</param>
    /// <returns>Null if only the clients know how to assign partitions.</returns>
    public static IAssignor? OfProtocol(string protocol) =>
        protocol == KafkaJsRoundRobin
            ? All.First(a => a is RoundRobinAssignor)
            : All.FirstOrDefault(a => a.Name == protocol);
}

/// <summary>A topic whose partitions are assigned.</summary>
internal sealed record AssignableTopic(string Name, int Partitions)
{
    /// <summary>The racks of each partition's replicas. The list is empty if no member has a rack.</summary>
    public IReadOnlyList<IReadOnlySet<string>> Racks { get; init; } = [];
}

/// <summary>The subscription of one member, and the partitions that it owns.</summary>
/// <param name="InstanceId">The instance id of a static member (KIP-345).</param>
/// <param name="Owned">Partitions of the member's last assignment, for assignors that keep them.</param>
/// <param name="OwnedGeneration">The generation of that assignment, or -1 if it is unknown. If two members claim a partition, the later
/// generation counts.</param>
internal sealed record MemberSubscription(
    string MemberId, string? InstanceId, IReadOnlyCollection<string> Topics, IReadOnlyCollection<TopicPartition> Owned,
    int OwnedGeneration = -1)
{
    /// <summary>The member's <c>client.rack</c> (KIP-881), or null if it is unknown.</summary>
    public string? Rack { get; init; }

    /// <summary>Sorts as Kafka does: static members by instance id, then the other members by member id.</summary>
    internal static List<MemberSubscription> InOrder(IEnumerable<MemberSubscription> members)
    {
        var sorted = members.ToList();
        sorted.Sort(Compare);
        return sorted;
    }

    private static int Compare(MemberSubscription a, MemberSubscription b) => (a.InstanceId, b.InstanceId) switch
    {
        ({ } left, { } right) => string.CompareOrdinal(left, right),
        ({ }, null) => -1,
        (null, { }) => 1,
        _ => string.CompareOrdinal(a.MemberId, b.MemberId),
    };
}
