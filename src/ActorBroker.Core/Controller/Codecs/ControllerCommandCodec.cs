using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Core.Controller.Codecs;

/// <summary>
/// Bytes of commands to the controller. Each command has a name, which is sent beside the bytes, and a version, which is the first field.
/// </summary>
public static partial class ControllerCommandCodec
{
    private const short Version = 0;

    public static string KindOf(ControllerCommand command) => command switch
    {
        RegisterBroker => "register-broker",
        ChangeBroker => "change-broker",
        DecommissionBroker => "decommission-broker",
        UnregisterBroker => "unregister-broker",
        RaiseMetadataVersion => "raise-metadata-version",
        DescribeQuorum => "describe-quorum",
        AddVoter => "add-voter",
        RemoveVoter => "remove-voter",
        CreateTopics => "create-topics",
        DeleteTopics => "delete-topics",
        CreatePartitions => "create-partitions",
        ChangeConfigs => "change-configs",
        AlterCredentials => "alter-credentials",
        CreateAcls => "create-acls",
        DeleteAcls => "delete-acls",
        AlterPartition => "alter-partition",
        ReportReplicas => "report-replicas",
        ReportSizes => "report-sizes",
        ElectLeaders => "elect-leaders",
        AlterReassignments => "alter-reassignments",
        AllocateProducerIds => "allocate-producer-ids",
        _ => throw new ArgumentOutOfRangeException(nameof(command), command, "A command without a name."),
    };

    public static void Write(WireWriter wire, ControllerCommand command)
    {
        wire.Int16(Version);
        switch (command)
        {
            case RegisterBroker c:
                Write(wire, c);
                RegistrationTags.Write(wire, c.Versions, c.Settings);
                return;
            case RaiseMetadataVersion c:
                wire.Int16((short)c.Level);
                wire.Boolean(c.ValidateOnly);
                break;
            case ChangeBroker c:
                wire.BrokerId(c.Broker);
                wire.Int64(c.Epoch);
                wire.Int8((sbyte)c.Change);
                break;
            case DecommissionBroker c: wire.BrokerId(c.Broker); break;
            case UnregisterBroker c: wire.BrokerId(c.Broker); break;
            case DescribeQuorum: break;
            case AddVoter c:
                wire.BrokerId(c.Broker);
                wire.Items(c.Listeners, QuorumCodec.Write);
                break;
            case RemoveVoter c:
                wire.BrokerId(c.Broker);
                wire.UInt128(c.Disk);
                break;
            case CreateTopics c:
                wire.Items(c.Topics, Write);
                wire.Boolean(c.ValidateOnly);
                break;
            case DeleteTopics c: wire.Items(c.Topics, Write); break;
            case CreatePartitions c:
                wire.Items(c.Topics, Write);
                wire.Boolean(c.ValidateOnly);
                break;
            case ChangeConfigs c:
                wire.Items(c.Resources, Write);
                wire.Boolean(c.ValidateOnly);
                break;
            case AlterCredentials c:
                wire.Items(c.Changes, MetadataEventCodec.Write);
                MetadataEventCodec.Write(wire, new MetadataEvent.CredentialChanged("", c.Secret.Mechanism, c.Secret));
                break;
            case CreateAcls c: wire.Items(c.Acls, static (w, acl) => acl.Write(w, MetadataEventCodec.AclVersion)); break;
            case DeleteAcls c: wire.Items(c.Filters, static (w, filter) => filter.Write(w, MetadataEventCodec.AclVersion)); break;
            case AlterPartition c:
                wire.BrokerId(c.Broker);
                wire.Int64(c.BrokerEpoch);
                wire.Items(c.Partitions, Write);
                break;
            case ReportReplicas c:
                wire.BrokerId(c.Broker);
                wire.Int64(c.BrokerEpoch);
                wire.Items(c.Replicas, Write);
                wire.Items(c.Losses, Write);
                break;
            case ReportSizes c: wire.Items(c.Partitions, Write); break;
            case ElectLeaders c:
                wire.Int8((sbyte)c.Type);
                wire.Items(c.Partitions, static (w, partition) => w.Partition(partition));
                break;
            case AlterReassignments c:
                wire.Items(c.Partitions, Write);
                wire.Boolean(c.AllowReplicationFactorChange);
                break;
            case AllocateProducerIds c:
                wire.BrokerId(c.Broker);
                wire.Int32(c.Count);
                break;
            default: throw new ArgumentOutOfRangeException(nameof(command), command, "A command without an encoding.");
        }
        wire.NoTags();
    }

    /// <exception cref="WireException">The bytes are not such a command, or one of a version that this broker does not
    /// know.</exception>
    public static ControllerCommand Read(string kind, ref WireReader wire)
    {
        if (wire.Int16() is not Version and var version)
            throw new WireException($"Version {version} of the command {kind} is newer than this broker.");
        if (kind == "register-broker")
        {
            var (registration, tags) = (ReadRegistration(ref wire), RegistrationTags.Read(ref wire));
            return registration with { Versions = tags.Versions, Settings = tags.Settings };
        }
        ControllerCommand command = kind switch
        {
            "raise-metadata-version" => new RaiseMetadataVersion((MetadataVersion)wire.Int16(), wire.Boolean()),
            "change-broker" => new ChangeBroker(wire.BrokerId(), wire.Int64(), (BrokerChange)wire.Int8()),
            "decommission-broker" => new DecommissionBroker(wire.BrokerId()),
            "unregister-broker" => new UnregisterBroker(wire.BrokerId()),
            "describe-quorum" => new DescribeQuorum(),
            "add-voter" => new AddVoter(wire.BrokerId(), wire.Items(QuorumCodec.ReadAddress)),
            "remove-voter" => new RemoveVoter(wire.BrokerId(), wire.UInt128()),
            "create-topics" => new CreateTopics(wire.Items(ReadNewTopic), wire.Boolean()),
            "delete-topics" => new DeleteTopics(wire.Items(ReadTopicRef)),
            "create-partitions" => new CreatePartitions(wire.Items(ReadMorePartitions), wire.Boolean()),
            "change-configs" => new ChangeConfigs(wire.Items(ReadConfigChange), wire.Boolean()),
            "alter-credentials" => new AlterCredentials(
                wire.Items(MetadataEventCodec.ReadCredentialChange),
                MetadataEventCodec.ReadCredentialChange(ref wire).Credential ?? throw new WireException("A credential is missing.")),
            "create-acls" => new CreateAcls(wire.Items(static (ref WireReader w) => Acl.Read(ref w, MetadataEventCodec.AclVersion))),
            "delete-acls" => new DeleteAcls(wire.Items(static (ref WireReader w) => AclFilter.Read(ref w, MetadataEventCodec.AclVersion))),
            "alter-partition" => new AlterPartition(wire.BrokerId(), wire.Int64(), wire.Items(ReadIsrChange)),
            "report-replicas" => new ReportReplicas(
                wire.BrokerId(), wire.Int64(), wire.Items(ReadReplicaStorage), wire.Items(ReadLostRange)),
            "report-sizes" => new ReportSizes(wire.Items(ReadPartitionSize)),
            "elect-leaders" => new ElectLeaders(
                (ElectionType)wire.Int8(), wire.Items(static (ref WireReader w) => w.Partition())),
            "alter-reassignments" => new AlterReassignments(wire.Items(ReadReassignment), wire.Boolean()),
            "allocate-producer-ids" => new AllocateProducerIds(wire.BrokerId(), wire.Int32()),
            _ => throw new WireException($"The command {kind} is newer than this broker."),
        };
        wire.SkipTags();
        return command;
    }
}
