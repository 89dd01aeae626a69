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
            or ProducerIdsAllocated or MetadataVersionRaised or VotersRecorded or TopicRoleChanged or SinkChanged or SinkDeleted
            or RoutesChanged => MetadataVersion.V7,
        MirrorsChanged or BackupChanged or BackupDeleted => MetadataVersion.V8,
        SchemaLossCounted or ReplicaRemoved => MetadataVersion.V10,
        _ => throw new ArgumentOutOfRangeException(nameof(change), change, "No metadata.version is defined for this event."),
    };

    /// <summary>Refuses a command that needs a higher level than the cluster has. The sender also calls this method, because an older
    /// controller would drop the command without an answer.</summary>
    /// <returns>The refusal, or null if the command may be sent and decided.</returns>
    public static ControllerResponse? Refusal(MetadataImage image, ControllerCommand command) => command switch
    {
        RegisterBroker or ChangeBroker or DecommissionBroker or UnregisterBroker or CreateTopics or DeleteTopics or CreatePartitions
            or ChangeConfigs or AlterCredentials or CreateAcls or DeleteAcls or AlterPartition or ReportReplicas or ElectLeaders
            or AlterReassignments or AllocateProducerIds or AcceptDataLoss or EndLogComparisons or Balance or ReportSizes
            or RecordVoters or DescribeQuorum or ChangeTopicKind or ChangeSink or ChangeRoutes or AddVoter or RemoveVoter => null,
        MirrorCommand => image.Allows(MetadataVersion.V8) ? null : new MirrorCommand.Answer(Requires(MetadataVersion.V8, "Mirroring")),
        BackupCommand => image.Allows(MetadataVersion.V8) ? null : new BackupCommand.Answer(Requires(MetadataVersion.V8, "A backup")),
        RaiseMetadataVersion c => VersionRules.Check(image, c.Level) is { IsOk: false } no ? new RaiseMetadataVersion.Answer(no) : null,
        _ => throw new ArgumentOutOfRangeException(nameof(command), command, "No metadata.version is defined for this command."),
    };

    /// <summary>The error for a feature that the cluster's level doesn't allow yet.</summary>
    public static ApiResult Requires(MetadataVersion level, string feature) => new(
        ErrorCode.UnsupportedVersion,
        $"{feature} requires metadata.version {(short)level}. Upgrade all brokers, then run: actorbroker cluster upgrade");
}
