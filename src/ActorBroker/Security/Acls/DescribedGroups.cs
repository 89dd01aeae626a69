using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.AclOperation;
using static ActorBroker.Protocol.Kafka.AclResourceType;

namespace ActorBroker.Security.Acls;

/// <summary>What a client may know of groups of the consumer protocol and of share groups.</summary>
internal static class DescribedGroups
{
    public static IEnumerable<DescribedGroup<TMember>> Refuse<TMember>(IEnumerable<string> groups, Need need)
        where TMember : IWireValue<TMember> =>
        groups.Select(group => new DescribedGroup<TMember> { GroupId = group, ErrorCode = need.Error, ErrorMessage = need.Message });

    /// <summary>Hides each group that has a topic which the client may not describe.</summary>
    /// <param name="topics">The topics that a member subscribes to or has.</param>
    public static DescribedGroup<TMember>[] Show<TMember>(
        DescribedGroup<TMember>[] groups, Access access, Func<TMember, IEnumerable<string>> topics)
        where TMember : IWireValue<TMember> =>
        Array.ConvertAll(groups, group => group.Members.SelectMany(topics).All(topic => access.May(Describe, Topic, topic))
            ? group with { AuthorizedOperations = access.Among(group.AuthorizedOperations, Group, group.GroupId) }
            : new()
            {
                GroupId = group.GroupId,
                ErrorCode = ErrorCode.TopicAuthorizationFailed,
                ErrorMessage = "The client lacks the right Describe for a topic of this group.",
            });
}
