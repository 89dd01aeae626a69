using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Shares;

/// <summary>Assigns partitions to the members of a share group (KIP-932): each member has at least one partition of its topics, and each
/// partition at least two members, if there are two. So no partition waits until the session of a dead member ends. Kafka's assignor gives
/// each partition only one member.</summary>
internal static class ShareAssignor
{
    public const string Name = "simple";

    private const int MembersOfPartition = 2;

    /// <param name="members">The members with their topics, in an order that stays the same.</param>
    public static Dictionary<string, HashSet<TopicIdPartition>> Assign(
        IReadOnlyCollection<(string Id, IReadOnlyCollection<string> Topics)> members, MetadataImage metadata)
    {
        var assigned = members.ToDictionary(member => member.Id, _ => new HashSet<TopicIdPartition>());
        var start = 0;
        foreach (var topic in members.SelectMany(member => member.Topics).Distinct().Order(StringComparer.Ordinal).Select(metadata.Topic))
        {
            if (topic is null) continue;
            var subscribers = members.Where(member => member.Topics.Contains(topic.Name)).Select(member => member.Id).ToList();
            var partitions = topic.Partitions.Length;
            var count = subscribers.Count;
            var isCrowded = count > MembersOfPartition * partitions;
            var rounds = isCrowded ? (count + partitions - 1) / partitions : Math.Min(MembersOfPartition, count);
            for (var round = 0; round < rounds; round++)
            {
                var first = start + (round * (isCrowded ? partitions : Math.Max(1, count / MembersOfPartition)));
                for (var i = 0; i < partitions; i++) assigned[subscribers[(first + i) % count]].Add(new(topic.Id, i));
            }
            start += rounds * partitions; // The next topic continues here, so that members get about equally many partitions.
        }
        return assigned;
    }
}
