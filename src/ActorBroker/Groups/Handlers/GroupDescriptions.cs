using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Consumers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Groups.Handlers;

/// <summary>Describes groups of the consumer protocol and share groups.</summary>
internal static class GroupDescriptions
{
    /// <param name="describe">Null: the group is of another kind.</param>
    /// <param name="kind">For the message that there is no such group.</param>
    public static async ValueTask<DescribedGroup<TMember>[]> DescribeAsync<TMember>(
        this GroupGateway groups, string[] ids, bool withOperations, string kind, Func<Group, ConsumerGroupDescription?> describe,
        Func<ConsumerDescription, TMember> memberOf, CancellationToken closed)
        where TMember : IWireValue<TMember>
    {
        var answers = new DescribedGroup<TMember>[ids.Length];
        for (var i = 0; i < answers.Length; i++)
        {
            var (error, group) = await groups.ReadAsync(ids[i], found => found is null ? null : describe(found), closed).ConfigureAwait(false);
            answers[i] = group is null
                ? new()
                {
                    GroupId = ids[i],
                    ErrorCode = error is ErrorCode.None ? ErrorCode.GroupIdNotFound : error,
                    ErrorMessage = error is ErrorCode.None ? $"There is no {kind} {ids[i]}." : null,
                }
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

    public static ConsumerGroupDescribeResponse.Topic[] TopicsOf(this GroupGateway groups, ImmutableArray<TopicPartition> partitions) =>
    [
        .. partitions.GroupBy(each => each.Topic, each => each.Partition)
            .Select(topic => new ConsumerGroupDescribeResponse.Topic(groups.IdOf(topic.Key), topic.Key, [.. topic.Order()])),
    ];
}
