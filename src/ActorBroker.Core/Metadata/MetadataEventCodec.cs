using System.Collections.Immutable;
using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>
/// Bytes of metadata events, in the controller's journal and in messages. Each event has a name, which precedes its bytes, and a version,
/// which is the first field. All fields have Kafka's compact encoding, so later fields can be tags.
/// </summary>
/// <remarks>Later versions must read the journal: change an event by a new version, never in place.</remarks>
public static partial class MetadataEventCodec
{
    private const bool Flexible = true;

    private const short Version = 0;

    /// <summary>The version of Kafka's APIs whose encoding ACLs have.</summary>
    internal const short AclVersion = 3;

    private const string ClusterCreated = "cluster-created";
    private const string MetadataVersionRaised = "metadata-version-raised";
    private const string BrokerRegistered = "broker-registered";
    private const string BrokerChanged = "broker-changed";
    private const string BrokerUnregistered = "broker-unregistered";
    private const string VotersRecorded = "voters-recorded";
    private const string TopicCreated = "topic-created";
    private const string PartitionsAdded = "partitions-added";
    private const string PartitionsChanged = "partitions-changed";
    private const string UncleanElection = "unclean-election";
    private const string RecordsLost = "records-lost";
    private const string TopicDeleted = "topic-deleted";
    private const string ConfigChanged = "config-changed";
    private const string CredentialChanged = "credential-changed";
    private const string AclCreated = "acl-created";
    private const string AclDeleted = "acl-deleted";
    private const string ProducerIdsAllocated = "producer-ids-allocated";

    public static string KindOf(MetadataEvent change) => change switch
    {
        MetadataEvent.ClusterCreated => ClusterCreated,
        MetadataEvent.MetadataVersionRaised => MetadataVersionRaised,
        MetadataEvent.BrokerRegistered => BrokerRegistered,
        MetadataEvent.BrokerChanged => BrokerChanged,
        MetadataEvent.BrokerUnregistered => BrokerUnregistered,
        MetadataEvent.VotersRecorded => VotersRecorded,
        MetadataEvent.TopicCreated => TopicCreated,
        MetadataEvent.PartitionsAdded => PartitionsAdded,
        MetadataEvent.PartitionsChanged => PartitionsChanged,
        MetadataEvent.UncleanElection => UncleanElection,
        MetadataEvent.RecordsLost => RecordsLost,
        MetadataEvent.TopicDeleted => TopicDeleted,
        MetadataEvent.ConfigChanged => ConfigChanged,
        MetadataEvent.CredentialChanged => CredentialChanged,
        MetadataEvent.AclCreated => AclCreated,
        MetadataEvent.AclDeleted => AclDeleted,
        MetadataEvent.ProducerIdsAllocated => ProducerIdsAllocated,
        _ => throw new ArgumentOutOfRangeException(nameof(change), change, "An event without a name."),
    };

    public static void Write(WireWriter wire, MetadataEvent change)
    {
        wire.Int16(Version);
        switch (change)
        {
            case MetadataEvent.ClusterCreated e:
                wire.String(e.ClusterId, Flexible);
                break;
            case MetadataEvent.MetadataVersionRaised e:
                wire.Int16((short)e.Level);
                break;
            case MetadataEvent.BrokerRegistered e:
                Write(wire, e.Broker);
                RegistrationTags.Write(wire, e.Broker.Versions, e.Broker.Settings);
                return;
            case MetadataEvent.BrokerChanged e:
                wire.BrokerId(e.Broker);
                wire.Int64(e.Epoch);
                Write(wire, e.IsFenced, e.IsStopping, e.IsDraining);
                break;
            case MetadataEvent.BrokerUnregistered e:
                wire.BrokerId(e.Broker);
                break;
            case MetadataEvent.VotersRecorded e:
                QuorumCodec.Write(wire, e.Voters);
                break;
            case MetadataEvent.TopicCreated e:
                wire.String(e.Topic.Name, Flexible);
                wire.TopicId(e.Topic.Id);
                Write(wire, e.Topic.Partitions);
                break;
            case MetadataEvent.PartitionsAdded e:
                wire.TopicId(e.Topic);
                Write(wire, e.Partitions);
                break;
            case MetadataEvent.PartitionsChanged e:
                wire.TopicId(e.Topic);
                Write(wire, e.Partitions);
                break;
            case MetadataEvent.UncleanElection e:
                wire.TopicId(e.Topic);
                wire.Int32(e.Partition);
                wire.BrokerId(e.Leader);
                wire.Epoch(e.LeaderEpoch);
                wire.Brokers(e.InSync);
                break;
            case MetadataEvent.RecordsLost e:
                wire.TopicId(e.Topic);
                wire.Int32(e.Partition);
                wire.BrokerId(e.Replica);
                wire.Epoch(e.LeaderEpoch);
                wire.Offset(e.From);
                wire.Offset(e.To);
                wire.Offset(e.HighWatermark);
                break;
            case MetadataEvent.TopicDeleted e:
                wire.TopicId(e.Topic);
                break;
            case MetadataEvent.ConfigChanged e:
                Write(wire, e);
                break;
            case MetadataEvent.CredentialChanged e:
                Write(wire, e);
                break;
            case MetadataEvent.AclCreated e:
                e.Acl.Write(wire, AclVersion);
                break;
            case MetadataEvent.AclDeleted e:
                e.Acl.Write(wire, AclVersion);
                break;
            case MetadataEvent.ProducerIdsAllocated e:
                wire.BrokerId(e.Broker);
                wire.Int64(e.NextProducerId);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(change), change, "An event without an encoding.");
        }
        wire.NoTags();
    }

    /// <exception cref="WireException">The bytes are not such an event, or one of a version that this broker does not
    /// know.</exception>
    public static MetadataEvent Read(string kind, ref WireReader wire)
    {
        if (wire.Int16() is not Version and var version)
            throw new WireException($"Version {version} of the event {kind} is newer than this broker.");
        if (kind == BrokerRegistered)
        {
            var (broker, tags) = (ReadBroker(ref wire), RegistrationTags.Read(ref wire));
            return new MetadataEvent.BrokerRegistered(broker with { Versions = tags.Versions, Settings = tags.Settings });
        }
        MetadataEvent change = kind switch
        {
            ClusterCreated => new MetadataEvent.ClusterCreated(wire.String(Flexible)),
            MetadataVersionRaised => new MetadataEvent.MetadataVersionRaised(ReadLevel(ref wire)),
            BrokerChanged => ReadBrokerChange(ref wire),
            BrokerUnregistered => new MetadataEvent.BrokerUnregistered(wire.BrokerId()),
            VotersRecorded => new MetadataEvent.VotersRecorded(QuorumCodec.ReadRecorded(ref wire)),
            TopicCreated => new MetadataEvent.TopicCreated(
                new TopicImage(wire.String(Flexible), wire.TopicId(), ReadPartitions(ref wire))),
            PartitionsAdded => new MetadataEvent.PartitionsAdded(wire.TopicId(), ReadPartitions(ref wire)),
            PartitionsChanged => new MetadataEvent.PartitionsChanged(wire.TopicId(), ReadPartitions(ref wire)),
            UncleanElection => new MetadataEvent.UncleanElection(
                wire.TopicId(), wire.Int32(), wire.BrokerId(), wire.Epoch(), wire.Brokers()),
            RecordsLost => new MetadataEvent.RecordsLost(
                wire.TopicId(), wire.Int32(), wire.BrokerId(), wire.Epoch(), wire.Offset(), wire.Offset(), wire.Offset()),
            TopicDeleted => new MetadataEvent.TopicDeleted(wire.TopicId()),
            ConfigChanged => ReadConfigs(ref wire),
            CredentialChanged => ReadCredentialChange(ref wire),
            AclCreated => new MetadataEvent.AclCreated(Acl.Read(ref wire, AclVersion)),
            AclDeleted => new MetadataEvent.AclDeleted(Acl.Read(ref wire, AclVersion)),
            ProducerIdsAllocated => new MetadataEvent.ProducerIdsAllocated(wire.BrokerId(), wire.Int64()),
            _ => throw new WireException($"The event {kind} is newer than this broker."),
        };
        wire.SkipTags();
        return change;
    }

    private static MetadataVersion ReadLevel(ref WireReader wire) =>
        (MetadataVersion)wire.Int16() is var level && MetadataVersions.Supported.Contains(level)
            ? level
            : throw new WireException($"It has metadata.version {(short)level}, and this release supports {MetadataVersions.Supported}.");

    private static void Write(WireWriter wire, MetadataEvent.ConfigChanged change)
    {
        wire.Int8((sbyte)change.Resource.Type);
        wire.String(change.Resource.Name, Flexible);
        wire.ArrayLength(change.Changes.Count, Flexible);
        foreach (var (key, value) in change.Changes)
        {
            wire.String(key, Flexible);
            wire.NullableString(value, Flexible);
        }
    }

    private static MetadataEvent.ConfigChanged ReadConfigs(ref WireReader wire)
    {
        var resource = new ConfigResource((ConfigResourceType)wire.Int8(), wire.String(Flexible));
        var changes = ImmutableSortedDictionary.CreateBuilder<string, string?>();
        for (var i = wire.ArrayLength(Flexible); i > 0; i--) changes.Add(wire.String(Flexible), wire.NullableString(Flexible));
        return new MetadataEvent.ConfigChanged(resource, changes.ToImmutable());
    }
}
