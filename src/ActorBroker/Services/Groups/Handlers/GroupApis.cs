using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Metadata;

namespace ActorBroker.Groups.Handlers;

/// <summary>Creates the handlers of the APIs of groups and their offsets.</summary>
internal static class GroupApis
{
    /// <param name="newId">Creates ids for new members.</param>
    public static IApiHandler[] All(
        GroupGateway groups, MetadataCache metadata, InternalTopicCreation internalTopics, IShareGroupState shareState,
        Func<Guid> newId) =>
    [
        new FindCoordinatorHandler(metadata, internalTopics),
        new JoinGroupHandler(groups, newId),
        new SyncGroupHandler(groups),
        new HeartbeatHandler(groups),
        new LeaveGroupHandler(groups),
        new OffsetCommitHandler(groups),
        new OffsetFetchHandler(groups),
        new OffsetDeleteHandler(groups),
        new ConsumerGroupHeartbeatHandler(groups, newId),
        new ConsumerGroupDescribeHandler(groups),
        new DescribeGroupsHandler(groups),
        new DescribeGroupHistoryHandler(groups),
        new ListGroupsHandler(groups),
        new DeleteGroupsHandler(groups, shareState),
    ];
}
