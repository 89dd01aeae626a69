using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using static ActorBroker.Core.Controller.ControllerCommand;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Core.Controller;

/// <summary>The <see cref="MetadataVersion"/> that each event and each command needs, so that no broker receives one that it can't
/// read.</summary>
/// <remarks>A new event or command needs a line here; a test fails without it. A rule that adds new events to an old command, and an actor
/// that sends a new message, ask <see cref="MetadataImage.Allows"/> first.</remarks>
internal static class VersionGate
{
    /// <summary>The level from which on the controller may commit the event.</summary>
    public static MetadataVersion LevelOf(MetadataEvent change) => change switch
    {
        ClusterCreated or BrokerRegistered or BrokerChanged or BrokerUnregistered or TopicCreated or PartitionsAdded or PartitionsChanged
            or UncleanElection or RecordsLost or TopicDeleted or ConfigChanged or CredentialChanged or AclCreated or AclDeleted
            or ProducerIdsAllocated => MetadataVersion.V1,
        MetadataVersionRaised => MetadataVersion.V1, // VersionRules commits it only if all brokers support the new level.
        VotersRecorded => MetadataVersion.V2,
        TopicRoleChanged or SinkChanged or SinkDeleted or InboxChanged => MetadataVersion.V6,
        QueueDeclared { Queue.Settings: { } settings } when ExtendedQueueSettings.Of(settings) is not null => MetadataVersion.V7,
        PolicyChanged or PolicyApplied => MetadataVersion.V7,
        RoutesChanged => MetadataVersion.V4,
        _ => throw new ArgumentOutOfRangeException(nameof(change), change, "No metadata.version is defined for this event."),
    };

    /// <summary>Refuses a command that needs a higher level than the cluster has. The sender also calls this method, because an older
    /// controller would drop the command without an answer.</summary>
    /// <returns>The refusal, or null if the command may be sent and decided.</returns>
    public static ControllerResponse? Refusal(MetadataImage image, ControllerCommand command) => command switch
    {
        RegisterBroker or ChangeBroker or DecommissionBroker or UnregisterBroker or CreateTopics or DeleteTopics or CreatePartitions
            or ChangeConfigs or AlterCredentials or CreateAcls or DeleteAcls or AlterPartition or ReportReplicas or ElectLeaders
            or AlterReassignments or AllocateProducerIds => null,
        RecordVersions => null, // Only the controller itself issues this command.
        AcceptDataLoss c => Needs(image, MetadataVersion.V5, "Accepting data loss") is { IsOk: false } no
            ? new AcceptDataLoss.Answer([.. c.Partitions.Select(partition => new PartitionResult(partition, no))])
            : null,
        EndLogComparisons => null, // Only the controller itself issues this command.
        Balance => null, // Only the controller itself issues this command.
        ReportSizes => Needs(image, MetadataVersion.V2, "Balancing by size") is { IsOk: false } no ? new ReportSizes.Answer(no) : null,
        RaiseMetadataVersion c => VersionRules.Check(image, c.Level) is { IsOk: false } no ? new RaiseMetadataVersion.Answer(no) : null,
        RecordVoters => null, // Only the controller itself issues this command.
        DescribeQuorum =>
            Needs(image, MetadataVersion.V2, "DescribeQuorum") is { IsOk: false } no ? new DescribeQuorum.Answer(no, null) : null,
        ChangeTopicKind => Needs(image, MetadataVersion.V6, "A topic kind") is { IsOk: false } no ? new ChangeTopicKind.Answer(no) : null,
        ChangeSink => Needs(image, MetadataVersion.V6, "A sink") is { IsOk: false } no ? new ChangeSink.Answer(no) : null,
        DeclareQueue { Queue.Settings: { } settings } when ExtendedQueueSettings.Of(settings) is not null =>
            Needs(image, MetadataVersion.V7, "A queue with priorities, a byte limit or reject-publish-dlx") is { IsOk: false } no
                ? new RoutesResponse(no)
                : null,
        DeclareQueue { Queue.IsDurable: true } =>
            Needs(image, MetadataVersion.V6, "A durable queue") is { IsOk: false } no ? new RoutesResponse(no) : null,
        CreateInbox or DeclareExchange { Exchange.Delays: true } =>
            Needs(image, MetadataVersion.V6, "An exchange with a topic") is { IsOk: false } no ? new RoutesResponse(no) : null,
        DeclareQueue { Queue.Settings.KeepsDeadLetters: true } =>
            Needs(image, MetadataVersion.V6, "At-least-once dead-lettering") is { IsOk: false } no ? new RoutesResponse(no) : null,
        ChangePolicy => Needs(image, MetadataVersion.V7, "A policy") is { IsOk: false } no ? new RoutesResponse(no) : null,
        ChangeRoutes =>
            Needs(image, MetadataVersion.V4, "Changing queues or their exchanges") is { IsOk: false } no ? new RoutesResponse(no) : null,
        AddVoter => Needs(image, MetadataVersion.V2, "Adding a voter") is { IsOk: false } no ? new AddVoter.Answer(new(no, false)) : null,
        RemoveVoter =>
            Needs(image, MetadataVersion.V2, "Removing a voter") is { IsOk: false } no ? new RemoveVoter.Answer(new(no, false))
                : null,
        _ => throw new ArgumentOutOfRangeException(nameof(command), command, "No metadata.version is defined for this command."),
    };

    /// <summary>Refuses a feature until the cluster has its level. A line of <see cref="Refusal"/> puts the verdict into its command's
    /// answer.</summary>
    /// <param name="what">The subject of the error's sentence, for example "A change of the voters".</param>
    public static ApiResult Needs(MetadataImage image, MetadataVersion level, string what) => image.Allows(level)
        ? ApiResult.Ok
        : new ApiResult(
            ErrorCode.UnsupportedVersion,
            $"{what} requires metadata.version {(short)level}, but the cluster is at {(short)image.MetadataVersion}. Upgrade all brokers, "
            + "then run: actorbroker cluster upgrade");
}
