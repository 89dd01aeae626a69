using System.Collections.Immutable;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>A change of the cluster, committed by the controller. Nothing else changes an image.</summary>
public abstract record MetadataEvent
{
    /// <summary>The first event.</summary>
    public sealed record ClusterCreated(string ClusterId) : MetadataEvent;

    /// <summary>All registered brokers support this level, and no other broker may register from now on.</summary>
    public sealed record MetadataVersionRaised(MetadataVersion Level) : MetadataEvent;

    /// <summary>A process of the broker has started.</summary>
    public sealed record BrokerRegistered(BrokerImage Broker) : MetadataEvent;

    /// <param name="Epoch">Of the registration that changed.</param>
    public sealed record BrokerChanged(
        BrokerId Broker, long Epoch, bool IsFenced, bool IsStopping, bool IsDraining) : MetadataEvent;

    /// <summary>The broker's id is free.</summary>
    public sealed record BrokerUnregistered(BrokerId Broker) : MetadataEvent;

    /// <summary>The voters that the journal has committed, for the brokers that do not store it.</summary>
    public sealed record VotersRecorded(RecordedVoters Voters) : MetadataEvent;

    public sealed record TopicCreated(TopicImage Topic) : MetadataEvent;

    public sealed record PartitionsAdded(TopicId Topic, ImmutableArray<PartitionImage> Partitions) : MetadataEvent;

    /// <summary>New leaders, epochs or in-sync sets.</summary>
    public sealed record PartitionsChanged(TopicId Topic, ImmutableArray<PartitionImage> Partitions) : MetadataEvent;

    /// <summary>
    /// A replica leads that may lack committed records. The event only records that; <see cref="PartitionsChanged"/> makes the change. Which
    /// records are lost is known when replicas with more records follow the leader (<see cref="RecordsLost"/>).
    /// </summary>
    /// <param name="InSync">The replicas that had all records: the ISR, or else the eligible leader replicas, or else the last leader.</param>
    public sealed record UncleanElection(
        TopicId Topic, int Partition, BrokerId Leader, Epoch LeaderEpoch, ImmutableArray<BrokerId> InSync) : MetadataEvent;

    /// <summary>A replica has truncated records that a leader from an unclean election does not have: see
    /// <see cref="Controller.LostRange"/>. The event only records that.</summary>
    public sealed record RecordsLost(
        TopicId Topic, int Partition, BrokerId Replica, Epoch LeaderEpoch, Offset From, Offset To, Offset HighWatermark)
        : MetadataEvent;

    /// <summary>The topic and its configs are deleted; its id is never used again.</summary>
    public sealed record TopicDeleted(TopicId Topic) : MetadataEvent;

    /// <param name="Changes">Value by key; <c>null</c> restores the default.</param>
    public sealed record ConfigChanged(
        ConfigResource Resource, ImmutableSortedDictionary<string, string?> Changes) : MetadataEvent;

    /// <summary>A user has another password for a mechanism.</summary>
    /// <param name="Credential">Null: the user can't log in by this mechanism any more.</param>
    public sealed record CredentialChanged(string User, ScramMechanism Mechanism, ScramCredential? Credential) : MetadataEvent;

    public sealed record AclCreated(Acl Acl) : MetadataEvent;

    public sealed record AclDeleted(Acl Acl) : MetadataEvent;

    /// <summary>Producer ids below <paramref name="NextProducerId"/> are in use.</summary>
    public sealed record ProducerIdsAllocated(BrokerId Broker, long NextProducerId) : MetadataEvent;
}

/// <summary>The events after version <paramref name="From"/>.</summary>
public sealed record MetadataDelta(long From, ImmutableArray<MetadataEvent> Events);

/// <summary>Splits long lists of events into messages and entries of the journal, since a frame between brokers has a limit. An event is never
/// split, and a new topic stays together with its configs.</summary>
public static class MetadataEvents
{
    /// <summary>Events and partitions of one message; some 100 bytes each.</summary>
    private const int MaxWeight = 5000;

    /// <summary>At least one part, which may be empty.</summary>
    public static ImmutableArray<ImmutableArray<MetadataEvent>> Split(ImmutableArray<MetadataEvent> events)
    {
        var parts = ImmutableArray.CreateBuilder<ImmutableArray<MetadataEvent>>();
        var (start, weight) = (0, 0);
        for (var i = 0; i < events.Length; i++)
        {
            var next = WeightOf(events[i]);
            if (weight + next > MaxWeight && i > start && !AreOneTopic(events[i - 1], events[i]))
            {
                parts.Add(events[start..i]);
                (start, weight) = (i, 0);
            }
            weight += next;
        }
        parts.Add(events[start..]);
        return parts.DrainToImmutable();
    }

    private static bool AreOneTopic(MetadataEvent before, MetadataEvent change) =>
        before is MetadataEvent.TopicCreated created && change is MetadataEvent.ConfigChanged configured
        && configured.Resource == ConfigResource.Topic(created.Topic.Name);

    private static int WeightOf(MetadataEvent change) => 1 + change switch
    {
        MetadataEvent.TopicCreated e => e.Topic.Partitions.Length,
        MetadataEvent.PartitionsAdded e => e.Partitions.Length,
        MetadataEvent.PartitionsChanged e => e.Partitions.Length,
        MetadataEvent.ConfigChanged e => e.Changes.Count,
        _ => 0,
    };
}
