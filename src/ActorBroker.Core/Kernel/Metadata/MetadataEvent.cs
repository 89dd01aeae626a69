using System.Collections.Immutable;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>A change of the cluster, committed by the controller. Nothing else changes an image.</summary>
/// <remarks>Later releases must read the journal. So an event gets only tagged fields, and a new event needs a new
/// <see cref="MetadataVersion"/>.</remarks>
[MessageFamily]
internal abstract partial record MetadataEvent
{
    /// <summary>The first event.</summary>
    [Message("cluster-created")]
    public sealed record ClusterCreated(string ClusterId) : MetadataEvent;

    /// <summary>All registered brokers support this level, and no other broker may register from now on.</summary>
    [Message("metadata-version-raised")]
    public sealed record MetadataVersionRaised(MetadataVersion Level) : MetadataEvent
    {
        /// <summary>A journal may still contain the lower levels that the cluster has passed through.</summary>
        internal MetadataVersionRaised AfterRead(short _) => Level > MetadataVersion.None && Level <= MetadataVersions.Supported.Max
            ? this
            : throw new WireException($"Found metadata.version {(short)Level}, but this release supports {MetadataVersions.Supported}.");
    }

    /// <summary>A process of the broker has started.</summary>
    [Message("broker-registered")]
    public sealed record BrokerRegistered([Inline] BrokerImage Broker) : MetadataEvent;

    /// <param name="Epoch">The broker epoch of the registration that changed.</param>
    [Message("broker-changed")]
    public sealed record BrokerChanged(
        BrokerId Broker, long Epoch, [Bit(0)] bool IsFenced, [Bit(1)] bool IsStopping, [Bit(2)] bool IsDraining) : MetadataEvent;

    /// <summary>The broker's id is free.</summary>
    [Message("broker-unregistered")]
    public sealed record BrokerUnregistered(BrokerId Broker) : MetadataEvent;

    /// <summary>The voters that the journal has committed, for the brokers that do not store it.</summary>
    [Message("voters-recorded")]
    public sealed record VotersRecorded(RecordedVoters Voters) : MetadataEvent;

    [Message("topic-created")]
    public sealed record TopicCreated(TopicImage Topic) : MetadataEvent
    {
        [Tag(0)]
        public ImmutableArray<IndexedHealth> Health
        {
            get => IndexedHealth.Of(Topic.Partitions);
            init => Topic = Topic with { Partitions = IndexedHealth.Merge(Topic.Partitions, value) };
        }

        [Tag(1)] public ReplicationChoice Replication { get; init; }

        [Tag(2)]
        public ImmutableArray<IndexedLossEpoch> LossEpochs
        {
            get => IndexedLossEpoch.Of(Topic.Partitions);
            init => Topic = Topic with { Partitions = IndexedLossEpoch.Merge(Topic.Partitions, value) };
        }
    }

    [Message("partitions-added")]
    public sealed record PartitionsAdded(TopicId Topic, ImmutableArray<PartitionImage> Partitions) : MetadataEvent
    {
        [Tag(0)]
        public ImmutableArray<IndexedHealth> Health
        {
            get => IndexedHealth.Of(Partitions);
            init => Partitions = IndexedHealth.Merge(Partitions, value);
        }

        [Tag(1)]
        public ImmutableArray<IndexedLossEpoch> LossEpochs
        {
            get => IndexedLossEpoch.Of(Partitions);
            init => Partitions = IndexedLossEpoch.Merge(Partitions, value);
        }
    }

    /// <summary>Partitions have new leaders, epochs or in-sync sets.</summary>
    [Message("partitions-changed")]
    public sealed record PartitionsChanged(TopicId Topic, ImmutableArray<PartitionImage> Partitions) : MetadataEvent
    {
        [Tag(0)]
        public ImmutableArray<IndexedHealth> Health
        {
            get => IndexedHealth.Of(Partitions);
            init => Partitions = IndexedHealth.Merge(Partitions, value);
        }

        /// <summary>Who has chosen the number of replicas now. With <see cref="ReplicationChoice.Unknown"/>, that stays.</summary>
        [Tag(1)] public ReplicationChoice Replication { get; init; }

        [Tag(2)]
        public ImmutableArray<IndexedLossEpoch> LossEpochs
        {
            get => IndexedLossEpoch.Of(Partitions);
            init => Partitions = IndexedLossEpoch.Merge(Partitions, value);
        }
    }

    /// <summary>A replica that may lack committed records has become the leader. The event only records that;
    /// <see cref="PartitionsChanged"/> makes the change. The lost records become known when replicas with more records follow the leader
    /// (<see cref="RecordsLost"/>).</summary>
    /// <param name="InSync">The replicas that had all records: the ISR, or else the eligible leader replicas, or else the last
    /// leader.</param>
    [Message("unclean-election")]
    public sealed record UncleanElection(
        TopicId Topic, int Partition, BrokerId Leader, Epoch LeaderEpoch, ImmutableArray<BrokerId> InSync) : MetadataEvent;

    /// <summary>A replica has truncated records that a leader from an unclean election does not have: see
    /// <see cref="Controller.LostRange"/>. The event only records that.</summary>
    [Message("records-lost")]
    public sealed record RecordsLost(
        TopicId Topic, int Partition, BrokerId Replica, Epoch LeaderEpoch, Offset From, Offset To, Offset HighWatermark)
        : MetadataEvent;

    /// <summary>The topic is deleted with its configs and sinks; its id is never used again.</summary>
    [Message("topic-deleted")]
    public sealed record TopicDeleted(TopicId Topic) : MetadataEvent;

    /// <summary>A topic has another kind or owner. If it becomes plain, its queue is deleted, or its exchange loses the inbox.</summary>
    [Message("topic-role-changed")]
    public sealed record TopicRoleChanged(TopicId Topic, TopicRole Role) : MetadataEvent;

    /// <summary>A sink is created, or has other options.</summary>
    [Message("sink-changed")]
    public sealed record SinkChanged(SinkImage Sink) : MetadataEvent;

    [Message("sink-deleted")]
    public sealed record SinkDeleted(string Name) : MetadataEvent;

    /// <param name="Changes">The new value of each key. Null restores the default.</param>
    [Message("config-changed")]
    public sealed record ConfigChanged(
        ConfigResource Resource, ImmutableSortedDictionary<string, string?> Changes) : MetadataEvent;

    /// <summary>A user has another password for a mechanism.</summary>
    /// <param name="Credential">The credential, or null if the user can no longer log in with this mechanism.</param>
    [Message("credential-changed")]
    public sealed record CredentialChanged(string User, ScramMechanism Mechanism, ScramCredential? Credential) : MetadataEvent
    {
        /// <summary>Zero iterations stand for no credential.</summary>
        internal static CredentialChanged Read(ref WireReader wire)
        {
            var user = wire.String(flexible: true);
            var mechanism = (ScramMechanism)wire.Int8();
            var iterations = wire.Int32();
            if (iterations == 0) return new(user, mechanism, null);
            var salt = wire.Bytes(flexible: true);
            var storedKey = wire.Bytes(flexible: true);
            var serverKey = wire.Bytes(flexible: true);
            return new(user, mechanism, new(mechanism, iterations, [.. salt], [.. storedKey], [.. serverKey]));
        }

        internal void Write(WireWriter wire)
        {
            wire.String(User, flexible: true);
            wire.Int8((sbyte)Mechanism);
            wire.Int32(Credential?.Iterations ?? 0);
            if (Credential is null) return;
            wire.Bytes(Credential.Salt.AsSpan(), flexible: true);
            wire.Bytes(Credential.StoredKey.AsSpan(), flexible: true);
            wire.Bytes(Credential.ServerKey.AsSpan(), flexible: true);
        }
    }

    [Message("acl-created")]
    public sealed record AclCreated([Codec(typeof(SecurityCodecs))] Acl Acl) : MetadataEvent;

    [Message("acl-deleted")]
    public sealed record AclDeleted([Codec(typeof(SecurityCodecs))] Acl Acl) : MetadataEvent;

    /// <summary>Producer ids below <paramref name="NextProducerId"/> are in use.</summary>
    [Message("producer-ids-allocated")]
    public sealed record ProducerIdsAllocated(BrokerId Broker, long NextProducerId) : MetadataEvent;

    /// <summary>A change of the <see cref="MirrorTable"/>.</summary>
    public abstract record MirrorsChanged : MetadataEvent;

    /// <summary>A mirror is created, or has other options or another state.</summary>
    [Message("mirror-changed")]
    public sealed record MirrorChanged(MirrorImage Mirror) : MirrorsChanged;

    /// <summary>A mirror is deleted. Its promoted topics and its ACLs remain.</summary>
    [Message("mirror-deleted")]
    public sealed record MirrorDeleted(string Name) : MirrorsChanged;

    [Message("mirrored-topic-changed")]
    public sealed record MirroredTopicChanged(MirroredTopic Topic) : MirrorsChanged;

    [Message("mirrored-partition-changed")]
    public sealed record MirroredPartitionChanged(TopicId Topic, int Partition, MirroredPartition State) : MirrorsChanged;

    /// <summary>See <see cref="MirrorTable.OriginOf"/>.</summary>
    [Message("topic-origin-changed")]
    public sealed record TopicOriginChanged(TopicId Topic, TopicId Origin) : MirrorsChanged;

    /// <summary>The mirror has created this ACL, and deletes it when the source does.</summary>
    [Message("mirrored-acl-created")]
    public sealed record MirroredAclCreated(string Mirror, [Codec(typeof(SecurityCodecs))] Acl Acl) : MirrorsChanged;

    /// <summary>See <see cref="MirrorTable.RestoredAtMs"/>.</summary>
    [Message("topic-restored")]
    public sealed record TopicRestored(TopicId Topic, long AtMs) : MirrorsChanged;

    /// <summary>A backup is created, or has other settings.</summary>
    [Message("backup-changed")]
    public sealed record BackupChanged(BackupImage Backup) : MetadataEvent;

    [Message("backup-deleted")]
    public sealed record BackupDeleted(string Name) : MetadataEvent;

    /// <summary>See <see cref="MetadataImage.SchemaLosses"/>.</summary>
    [Message("schema-loss-counted")]
    public sealed record SchemaLossCounted(int Losses) : MetadataEvent;

    /// <summary>One of the <see cref="RemovedReplicas"/>. Only snapshots have this event.</summary>
    [Message("replica-removed")]
    public sealed record ReplicaRemoved(TopicId Topic, int Partition, BrokerId Broker) : MetadataEvent;

    /// <summary>A change of the <see cref="RouteTable"/>.</summary>
    public abstract record RoutesChanged : MetadataEvent;

    /// <summary>If the queue is durable, the next events create or adopt its topic.</summary>
    [Message("queue-declared")]
    public sealed record QueueDeclared(QueueImage Queue) : RoutesChanged
    {
        /// <inheritdoc cref="QueueSettings.KeepsDeadLetters"/>
        [Tag(0)]
        public bool KeepsDeadLetters
        {
            get => Queue.Settings.KeepsDeadLetters;
            init => Queue = Queue.KeepingDeadLetters(value);
        }

        [Tag(1)]
        public ExtendedQueueSettings? Extended
        {
            get => ExtendedQueueSettings.Of(Queue.Settings);
            init => Queue = value?.ApplyTo(Queue) ?? Queue;
        }
    }

    /// <summary>A temporary queue is deleted. <see cref="TopicDeleted"/> deletes a durable queue.</summary>
    [Message("queue-deleted")]
    public sealed record QueueDeleted(string Name) : RoutesChanged;

    /// <summary>The queues and exchanges to which the policy applies get its new definition.</summary>
    /// <param name="Policy">Null if the policy is deleted. It then applies to nothing.</param>
    [Message("policy-changed")]
    public sealed record PolicyChanged(string VirtualHost, string Name, PolicyImage? Policy) : RoutesChanged;

    /// <param name="Policy">The name of the policy that applies to the queue or exchange from now on, or null for none.</param>
    [Message("policy-applied")]
    public sealed record PolicyApplied(Target Target, string? Policy) : RoutesChanged;

    [Message("exchange-declared")]
    public sealed record ExchangeDeclared(ExchangeImage Exchange) : RoutesChanged;

    /// <summary>A declared exchange is deleted with the bindings that start at it.</summary>
    [Message("exchange-deleted")]
    public sealed record ExchangeDeleted(string Name) : RoutesChanged;

    /// <summary>The topic of this name is the inbox of an exchange, which the event creates unless it exists.</summary>
    /// <param name="Alternate">The topic for unmatched records, or null. A declared exchange keeps its own alternate.</param>
    [Message("inbox-changed")]
    public sealed record InboxChanged(string Exchange, ExchangeType Type, string? Alternate) : RoutesChanged
    {
        /// <summary>See <see cref="ExchangeImage.TopicUser"/>.</summary>
        [Tag(0)] public string User { get; init; } = "";
    }

    [Message("binding-changed")]
    public sealed record BindingChanged(string Exchange, BindingImage Binding, bool IsBound) : RoutesChanged;
}

/// <summary>The events after version <paramref name="From"/>.</summary>
[Message("delta")]
internal sealed record MetadataDelta(long From, ImmutableArray<MetadataEvent> Events) : IControllerMessage;

/// <summary>Splits long lists of events into messages and entries of the journal, since a frame between brokers has a limit.</summary>
internal static class MetadataEvents
{
    /// <summary>The most events and partitions in one message. Each needs about <see cref="BytesPerWeight"/>.</summary>
    private const int MaxWeight = 5000;

    /// <summary>Only events heavier than this are divided.</summary>
    private const int MaxEventWeight = 4 * MaxWeight;

    private const int BytesPerWeight = 100;

    /// <summary>Returns at least one part, which may be empty. Events stay whole, and a new topic keeps its configs and role.</summary>
    public static ImmutableArray<ImmutableArray<MetadataEvent>> Split(ImmutableArray<MetadataEvent> events)
    {
        var parts = ImmutableArray.CreateBuilder<ImmutableArray<MetadataEvent>>();
        var start = 0;
        var weight = 0;
        for (var i = 0; i < events.Length; i++)
        {
            var next = WeightOf(events[i]);
            if (weight + next > MaxWeight && i > start && !AreOneTopic(events[i - 1], events[i]))
            {
                parts.Add(events[start..i]);
                start = i;
                weight = 0;
            }
            weight += next;
        }
        parts.Add(events[start..]);
        return parts.DrainToImmutable();
    }

    /// <summary>Returns events with the same effect that each fit into a message. Only a snapshot needs this: one of its events has all
    /// partitions or configs that many requests have added.</summary>
    public static IEnumerable<MetadataEvent> Divide(MetadataEvent change) => change switch
    {
        MetadataEvent.TopicCreated { Topic: var topic } created when WeightOf(change) > MaxEventWeight =>
            Chunks(topic.Partitions).Select(MetadataEvent (some, i) => i == 0
                ? new MetadataEvent.TopicCreated(topic with { Partitions = some }) { Replication = created.Replication }
                : new MetadataEvent.PartitionsAdded(topic.Id, some)),
        MetadataEvent.ConfigChanged e when WeightOf(change) > MaxEventWeight =>
            Split([.. e.Changes.Select(one => e with { Changes = e.Changes.Clear().Add(one.Key, one.Value) })]).Select(some =>
                e with { Changes = e.Changes.Clear().AddRange(some.Cast<MetadataEvent.ConfigChanged>().SelectMany(one => one.Changes)) }),
        _ => [change],
    };

    /// <summary>Divides partitions into lists that each fit into a message.</summary>
    public static IEnumerable<ImmutableArray<PartitionImage>> Chunks(ImmutableArray<PartitionImage> partitions) =>
        partitions.IsEmpty
            ? []
            : partitions.Chunk(Math.Max(MaxWeight / partitions.Max(WeightOf), 1)).Select(some => some.ToImmutableArray());

    private static int WeightOf(PartitionImage partition) =>
        1 + partition.Health.Positions.Length + ((partition.Health.Faults.Length + partition.Health.Losses.Length) / 4);

    private static bool AreOneTopic(MetadataEvent before, MetadataEvent change) => (before, change) switch
    {
        (MetadataEvent.TopicCreated created, MetadataEvent.ConfigChanged configured) =>
            configured.Resource == ConfigResource.Topic(created.Topic.Name),
        (MetadataEvent.TopicCreated or MetadataEvent.ConfigChanged, MetadataEvent.TopicRoleChanged) => true,
        (MetadataEvent.TopicRoleChanged, MetadataEvent.InboxChanged) => true,
        (MetadataEvent.TopicCreated or MetadataEvent.ConfigChanged or MetadataEvent.TopicRoleChanged, MetadataEvent.MirroredTopicChanged) =>
            true,
        (MetadataEvent.AclCreated, MetadataEvent.MirroredAclCreated) => true,
        _ => false,
    };

    private static int WeightOf(MetadataEvent change) => 1 + change switch
    {
        MetadataEvent.TopicCreated e => e.Topic.Partitions.Sum(WeightOf),
        MetadataEvent.PartitionsAdded e => e.Partitions.Sum(WeightOf),
        MetadataEvent.PartitionsChanged e => e.Partitions.Sum(WeightOf),
        MetadataEvent.ConfigChanged e => e.Changes.Count + WeightOfBytes(e),
        _ => WeightOfBytes(change),
    };

    /// <summary>The values of configs and the names in ACLs may have thousands of characters.</summary>
    private static int WeightOfBytes(MetadataEvent change)
    {
        using var wire = new WireWriter();
        MetadataEvent.Codec.WriteAll(wire, [change]);
        return wire.Length / BytesPerWeight;
    }
}

/// <summary>A message between the controller and a broker, or about the controller. Most of them are declared in the broker.</summary>
internal interface IControllerMessage;
