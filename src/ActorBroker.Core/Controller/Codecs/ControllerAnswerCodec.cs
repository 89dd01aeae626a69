using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Codecs;

/// <summary>Bytes of the controller's answers. Each has the name of its command; see <see cref="ControllerCommandCodec"/>.</summary>
public static class ControllerAnswerCodec
{
    private const short Version = 0;

    public static string KindOf(ControllerAnswer answer) => answer switch
    {
        ControllerCommand.RegisterBroker.Answer => "register-broker",
        ControllerCommand.RaiseMetadataVersion.Answer => "raise-metadata-version",
        ControllerCommand.ChangeBroker.Answer => "change-broker",
        ControllerCommand.DecommissionBroker.Answer => "decommission-broker",
        ControllerCommand.UnregisterBroker.Answer => "unregister-broker",
        ControllerCommand.DescribeQuorum.Answer => "describe-quorum",
        ControllerCommand.AddVoter.Answer => "add-voter",
        ControllerCommand.RemoveVoter.Answer => "remove-voter",
        ControllerCommand.CreateTopics.Answer => "create-topics",
        ControllerCommand.DeleteTopics.Answer => "delete-topics",
        ControllerCommand.CreatePartitions.Answer => "create-partitions",
        ControllerCommand.ChangeConfigs.Answer => "change-configs",
        ControllerCommand.AlterCredentials.Answer => "alter-credentials",
        ControllerCommand.CreateAcls.Answer => "create-acls",
        ControllerCommand.DeleteAcls.Answer => "delete-acls",
        ControllerCommand.AlterPartition.Answer => "alter-partition",
        ControllerCommand.ReportReplicas.Answer => "report-replicas",
        ControllerCommand.ReportSizes.Answer => "report-sizes",
        ControllerCommand.ElectLeaders.Answer => "elect-leaders",
        ControllerCommand.AlterReassignments.Answer => "alter-reassignments",
        ControllerCommand.AllocateProducerIds.Answer => "allocate-producer-ids",
        _ => throw new ArgumentOutOfRangeException(nameof(answer), answer, "An answer without a name."),
    };

    public static void Write(WireWriter wire, ControllerAnswer answer)
    {
        wire.Int16(Version);
        switch (answer)
        {
            case ControllerCommand.RegisterBroker.Answer a:
                wire.Text(a.ClusterId);
                wire.Int64(a.BrokerEpoch);
                wire.Verdict(a.Verdict);
                break;
            case ControllerCommand.RaiseMetadataVersion.Answer a: wire.Verdict(a.Verdict); break;
            case ControllerCommand.ChangeBroker.Answer a:
                wire.Verdict(a.Verdict);
                wire.Int32(a.Leads);
                break;
            case ControllerCommand.DecommissionBroker.Answer a:
                wire.Verdict(a.Verdict);
                wire.Int32(a.Moving);
                break;
            case ControllerCommand.UnregisterBroker.Answer a: wire.Verdict(a.Verdict); break;
            case ControllerCommand.DescribeQuorum.Answer a:
                wire.Verdict(a.Verdict);
                wire.Boolean(a.Status is not null);
                if (a.Status is not null) QuorumCodec.Write(wire, a.Status);
                break;
            case ControllerCommand.AddVoter.Answer a: QuorumCodec.Write(wire, a.Outcome); break;
            case ControllerCommand.RemoveVoter.Answer a: QuorumCodec.Write(wire, a.Outcome); break;
            case ControllerCommand.CreateTopics.Answer a: wire.Items(a.Topics, Write); break;
            case ControllerCommand.DeleteTopics.Answer a: wire.Items(a.Topics, Write); break;
            case ControllerCommand.CreatePartitions.Answer a: wire.Items(a.Topics, Write); break;
            case ControllerCommand.ChangeConfigs.Answer a: wire.Items(a.Resources, Write); break;
            case ControllerCommand.AlterCredentials.Answer a:
                wire.Items(a.Users, static (w, user) =>
                {
                    w.Text(user.User);
                    w.Verdict(user.Verdict);
                });
                break;
            case ControllerCommand.CreateAcls.Answer a: wire.Items(a.Verdicts, static (w, verdict) => w.Verdict(verdict)); break;
            case ControllerCommand.DeleteAcls.Answer a: wire.Items(a.Results, Write); break;
            case ControllerCommand.AlterPartition.Answer a:
                wire.ErrorCode(a.Error);
                wire.Items(a.Partitions, Write);
                break;
            case ControllerCommand.ReportReplicas.Answer a: wire.ErrorCode(a.Error); break;
            case ControllerCommand.ReportSizes.Answer a: wire.Verdict(a.Verdict); break;
            case ControllerCommand.ElectLeaders.Answer a: wire.Items(a.Partitions, Write); break;
            case ControllerCommand.AlterReassignments.Answer a: wire.Items(a.Partitions, Write); break;
            case ControllerCommand.AllocateProducerIds.Answer a:
                wire.Int64(a.First);
                wire.Int32(a.Count);
                break;
            default: throw new ArgumentOutOfRangeException(nameof(answer), answer, "An answer without an encoding.");
        }
        wire.NoTags();
    }

    /// <exception cref="WireException">The bytes are not such an answer, or one of a version that this broker does not
    /// know.</exception>
    public static ControllerAnswer Read(string kind, ref WireReader wire)
    {
        if (wire.Int16() is not Version and var version)
            throw new WireException($"Version {version} of the answer to {kind} is newer than this broker.");
        ControllerAnswer answer = kind switch
        {
            "register-broker" => new ControllerCommand.RegisterBroker.Answer(wire.Text(), wire.Int64(), wire.Verdict()),
            "raise-metadata-version" => new ControllerCommand.RaiseMetadataVersion.Answer(wire.Verdict()),
            "change-broker" => new ControllerCommand.ChangeBroker.Answer(wire.Verdict(), wire.Int32()),
            "decommission-broker" => new ControllerCommand.DecommissionBroker.Answer(wire.Verdict(), wire.Int32()),
            "unregister-broker" => new ControllerCommand.UnregisterBroker.Answer(wire.Verdict()),
            "describe-quorum" =>
                new ControllerCommand.DescribeQuorum.Answer(wire.Verdict(), wire.Boolean() ? QuorumCodec.ReadStatus(ref wire) : null),
            "add-voter" => new ControllerCommand.AddVoter.Answer(QuorumCodec.ReadOutcome(ref wire)),
            "remove-voter" => new ControllerCommand.RemoveVoter.Answer(QuorumCodec.ReadOutcome(ref wire)),
            "create-topics" => new ControllerCommand.CreateTopics.Answer(wire.Items(ReadTopic)),
            "delete-topics" => new ControllerCommand.DeleteTopics.Answer(wire.Items(ReadTopic)),
            "create-partitions" => new ControllerCommand.CreatePartitions.Answer(wire.Items(ReadTopic)),
            "change-configs" => new ControllerCommand.ChangeConfigs.Answer(wire.Items(ReadConfig)),
            "alter-credentials" => new ControllerCommand.AlterCredentials.Answer(
                wire.Items(static (ref WireReader w) => new UserResult(w.Text(), w.Verdict()))),
            "create-acls" => new ControllerCommand.CreateAcls.Answer(wire.Items(static (ref WireReader w) => w.Verdict())),
            "delete-acls" => new ControllerCommand.DeleteAcls.Answer(wire.Items(ReadDeleted)),
            "alter-partition" => new ControllerCommand.AlterPartition.Answer(wire.ErrorCode(), wire.Items(ReadIsr)),
            "report-replicas" => new ControllerCommand.ReportReplicas.Answer(wire.ErrorCode()),
            "report-sizes" => new ControllerCommand.ReportSizes.Answer(wire.Verdict()),
            "elect-leaders" => new ControllerCommand.ElectLeaders.Answer(wire.Items(ReadPartition)),
            "alter-reassignments" => new ControllerCommand.AlterReassignments.Answer(wire.Items(ReadPartition)),
            "allocate-producer-ids" => new ControllerCommand.AllocateProducerIds.Answer(wire.Int64(), wire.Int32()),
            _ => throw new WireException($"The answer to {kind} is newer than this broker."),
        };
        wire.SkipTags();
        return answer;
    }

    private static void Write(WireWriter wire, TopicResult result)
    {
        wire.OptionalText(result.Name);
        wire.TopicId(result.Id);
        wire.Verdict(result.Verdict);
        wire.Boolean(result.Topic is not null);
        if (result.Topic is null) return;
        wire.Text(result.Topic.Name);
        wire.TopicId(result.Topic.Id);
        MetadataEventCodec.Write(wire, result.Topic.Partitions);
    }

    private static TopicResult ReadTopic(ref WireReader wire)
    {
        var result = new TopicResult(wire.OptionalText(), wire.TopicId(), wire.Verdict());
        return wire.Boolean()
            ? result with { Topic = new TopicImage(wire.Text(), wire.TopicId(), MetadataEventCodec.ReadPartitions(ref wire)) }
            : result;
    }

    private static void Write(WireWriter wire, ConfigResult result)
    {
        ControllerCommandCodec.Write(wire, result.Resource);
        wire.Verdict(result.Verdict);
    }

    private static ConfigResult ReadConfig(ref WireReader wire) =>
        new(ControllerCommandCodec.ReadResource(ref wire), wire.Verdict());

    private static void Write(WireWriter wire, DeletedAcls result)
    {
        wire.Verdict(result.Verdict);
        wire.Items(result.Acls, static (w, acl) => acl.Write(w, MetadataEventCodec.AclVersion));
    }

    private static DeletedAcls ReadDeleted(ref WireReader wire) =>
        new(wire.Verdict(), wire.Items(static (ref WireReader w) => Acl.Read(ref w, MetadataEventCodec.AclVersion)));

    private static void Write(WireWriter wire, IsrResult result)
    {
        wire.TopicId(result.Topic);
        wire.Int32(result.Partition);
        wire.ErrorCode(result.Error);
        MetadataEventCodec.Write(wire, result.Now is null ? [] : [result.Now]);
    }

    private static IsrResult ReadIsr(ref WireReader wire) => new(
        wire.TopicId(), wire.Int32(), wire.ErrorCode(), MetadataEventCodec.ReadPartitions(ref wire).SingleOrDefault());

    private static void Write(WireWriter wire, PartitionResult result)
    {
        wire.Partition(result.Partition);
        wire.Verdict(result.Verdict);
    }

    private static PartitionResult ReadPartition(ref WireReader wire) => new(wire.Partition(), wire.Verdict());
}
