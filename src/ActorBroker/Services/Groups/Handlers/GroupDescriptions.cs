using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Consumers;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Groups.Handlers;

/// <summary>Describes groups of the consumer protocol and share groups.</summary>
internal static class GroupDescriptions
{
    /// <param name="describe">Describes a group, or returns null if the group is of another kind.</param>
    /// <param name="kind">Names the kind of group in the message that there is no such group.</param>
    public static async ValueTask<DescribedGroup<TMember>[]> DescribeAsync<TMember>(
        this GroupGateway groups, string[] ids, bool withOperations, string kind, Func<Group, ConsumerGroupDescription?> describe,
        Func<ConsumerDescription, TMember> memberOf, CancellationToken closed)
    {
        var answers = new DescribedGroup<TMember>[ids.Length];
        for (var i = 0; i < answers.Length; i++)
        {
            var (error, group) = await groups.ReadAsync(ids[i], found => found is null ? null : describe(found), closed)
                .ConfigureAwait(false);
            answers[i] = group is null && error is not ErrorCode.None ? Failed<TMember>(ids[i], error, null)
                : group is null ? Failed<TMember>(ids[i], ErrorCode.GroupIdNotFound, $"No {kind} named '{ids[i]}' exists.")
                : new()
                {
                    GroupId = group.Group,
                    GroupState = group.State.ToString(),
                    GroupEpoch = group.Epoch,
                    AssignmentEpoch = group.Epoch,
                    AssignorName = group.Assignor,
                    AuthorizedOperations = withOperations ? AuthorizedOperations.AllOfGroup : AuthorizedOperations.NotRequested,
                    Members = [.. group.Members.Select(memberOf)],
                };
        }
        return answers;
    }

    public static DescribedGroup<TMember>[] AddRefused<TMember>(DescribedGroup<TMember>[] groups, string[] refused, Need need) =>
        [.. groups, .. refused.Select(group => Failed<TMember>(group, need.Error, need.Message))];

    /// <summary>Hides each group that has a topic which the client may not describe.</summary>
    /// <param name="topics">Returns the topics that a member subscribes to or has.</param>
    public static DescribedGroup<TMember>[] Shown<TMember>(
        DescribedGroup<TMember>[] groups, Access access, Func<TMember, IEnumerable<string>> topics) =>
        Array.ConvertAll(groups, group => group.Members.SelectMany(topics).All(topic => access.May(Permission.DescribeTopic, topic))
            ? group with { AuthorizedOperations = access.Among(group.AuthorizedOperations, AclResourceType.Group, group.GroupId) }
            : Failed<TMember>(
                group.GroupId, ErrorCode.TopicAuthorizationFailed,
                "The client does not have Describe permission on one of this group's topics."));

    private static DescribedGroup<TMember> Failed<TMember>(string group, ErrorCode error, string? message) =>
        new() { GroupId = group, ErrorCode = error, ErrorMessage = message };

    public static ConsumerGroupDescribeResponse.Topic[] TopicsOf(this GroupGateway groups, ImmutableArray<TopicPartition> partitions) =>
    [
        .. partitions.GroupBy(each => each.Topic, each => each.Partition)
            .Select(topic => new ConsumerGroupDescribeResponse.Topic(groups.IdOf(topic.Key), topic.Key, [.. topic.Order()])),
    ];
}
