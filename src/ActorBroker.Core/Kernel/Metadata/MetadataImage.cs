using System.Collections.Immutable;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>An immutable snapshot of the cluster metadata at one version. Each request uses a single image throughout.</summary>
/// <remarks>Invariants: topics by name and by id are the same topics; a partition's index is its position; the version is the
/// number of events applied.</remarks>
internal sealed record MetadataImage
{
    public static readonly MetadataImage Empty = new();

    private MetadataImage()
    {
    }

    /// <summary>The number of events that made this image.</summary>
    public long Version { get; private init; }

    /// <summary>The id of the cluster, or empty until the cluster is created.</summary>
    public string ClusterId { get; private init; } = "";

    /// <summary>The level that all brokers support.</summary>
    public MetadataVersion MetadataVersion { get; private init; } = MetadataVersion.Unversioned;

    public ImmutableSortedDictionary<BrokerId, BrokerImage> Brokers { get; private init; } =
        ImmutableSortedDictionary<BrokerId, BrokerImage>.Empty;

    public RecordedVoters Voters { get; private init; } = RecordedVoters.None;

    public ImmutableDictionary<string, TopicImage> Topics { get; private init; } =
        ImmutableDictionary.Create<string, TopicImage>(NameComparer.Instance);

    public ImmutableDictionary<TopicId, TopicImage> TopicsById { get; private init; } =
        ImmutableDictionary<TopicId, TopicImage>.Empty;

    /// <summary>The configs that were set at run time, by their resource.</summary>
    public ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>> Configs { get; private init; } =
        ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>>.Empty;

    /// <summary>The number of groups with configs of their own, plus the number of clients with quotas.</summary>
    public int ConfiguredGroups { get; private init; }

    /// <summary>The estimated memory of this image, which counts toward <c>memory.state.bytes</c>.</summary>
    public long SizeBytes => OwnBytes + Routes.SizeBytes + ((long)MetadataSize.CredentialBytes * Credentials.Count);

    /// <summary>The part of <see cref="SizeBytes"/> that no table counts itself.</summary>
    private long OwnBytes { get; init; }

    public AclSet Acls { get; private init; } = AclSet.Empty;

    /// <summary>The users' credentials for SCRAM.</summary>
    public ImmutableSortedDictionary<(string User, ScramMechanism Mechanism), ScramCredential> Credentials { get; private init; } =
        ImmutableSortedDictionary.Create<(string, ScramMechanism), ScramCredential>(
            Comparer<(string User, ScramMechanism Mechanism)>.Create(
            static (a, b) => string.CompareOrdinal(a.User, b.User) is not 0 and var order ? order : a.Mechanism.CompareTo(b.Mechanism)));

    /// <summary>Returns whether the user has a password for any mechanism.</summary>
    public bool HasUser(string name) =>
        Credentials.ContainsKey((name, ScramMechanism.Sha256)) || Credentials.ContainsKey((name, ScramMechanism.Sha512));

    public ReplicaCounts ReplicaCounts { get; private init; } = ReplicaCounts.None;

    public RouteTable Routes { get; private init; } = RouteTable.Empty;

    /// <summary>The reference stays the same while no queue changes.</summary>
    public ImmutableDictionary<string, QueueImage> Queues => Routes.Queues;

    /// <summary>The reference stays the same while no sink changes.</summary>
    public SinkTable Sinks { get; private init; } = SinkTable.Empty;

    /// <summary>The reference stays the same while no mirror or mirrored topic changes.</summary>
    public MirrorTable Mirrors { get; private init; } = MirrorTable.Empty;

    /// <summary>The reference stays the same while no backup changes.</summary>
    public ImmutableSortedDictionary<string, BackupImage> Backups { get; private init; } =
        ImmutableSortedDictionary.Create<string, BackupImage>(StringComparer.Ordinal);

    /// <summary>How often the schema registry's topic may have lost records, and with them IDs that producers still use.</summary>
    public int SchemaLosses { get; private init; }

    /// <summary>Empty below <see cref="MetadataVersion.V10"/>, whose snapshots are the first that can store it.</summary>
    public RemovedReplicas Removed { get; private init; } = RemovedReplicas.None;

    /// <summary>The roles that events have set. <see cref="RoleOf"/> also knows those that a name or a config implies.</summary>
    public ImmutableDictionary<TopicId, TopicRole> StoredRoles { get; private init; } = ImmutableDictionary<TopicId, TopicRole>.Empty;

    private ImmutableDictionary<TopicId, ReplicationChoice> Replications { get; init; } =
        ImmutableDictionary<TopicId, ReplicationChoice>.Empty;

    private ChangeTrail<TopicId> Trail { get; init; } = new();

    /// <summary>The names with a dot, by their <see cref="TopicNames.CollisionKey"/>. Each other name is its own key.</summary>
    private ImmutableDictionary<string, string> DottedNames { get; init; } =
        ImmutableDictionary.Create<string, string>(NameComparer.Instance);

    /// <summary>True if all brokers can read the events and messages of that level.</summary>
    public bool Allows(MetadataVersion level) => level <= MetadataVersion;

    /// <summary>True if this broker can read the messages of that level, even if the cluster is not at that level yet.</summary>
    public bool Runs(BrokerId broker, MetadataVersion level) => Brokers.TryGetValue(broker, out var found) && found.Versions.Max >= level;

    public TopicImage? Topic(string name) => Topics.GetValueOrDefault(name);

    public TopicImage? Topic(TopicId id) => TopicsById.GetValueOrDefault(id);

    /// <summary>Returns who has chosen a topic's number of replicas.</summary>
    public ReplicationChoice ReplicationOf(TopicId topic) => Replications.GetValueOrDefault(topic);

    public QueueImage? Queue(string name) => Queues.GetValueOrDefault(name);

    public ExchangeImage? Exchange(string name) => Routes.Exchanges.GetValueOrDefault(name);

    public SinkImage? Sink(string name) => Sinks.ByName.GetValueOrDefault(name);

    /// <inheritdoc cref="SinkTable.Of"/>
    public ImmutableArray<SinkImage> SinksOf(TopicId topic) => Sinks.Of(topic);

    /// <summary>Returns the name of the mirror that writes a topic, or null if the topic is writable or does not exist.</summary>
    public string? MirrorOf(string topic) =>
        Topic(topic) is { } found && Mirrors.Topic(found.Id) is { IsReadOnly: true } mirrored ? mirrored.Mirror : null;

    /// <summary>True if the topic is read-only until a restore from a backup has completed.</summary>
    public bool IsBeingRestored(string topic) => MirrorOf(topic) is { } mirror && Mirrors.ByName[mirror].IsRestore;

    /// <summary>Returns the kind and the owner of a topic. A missing topic is plain, unless it has the name of an internal topic.</summary>
    public TopicRole RoleOf(string topic)
    {
        if (TopicRole.OfName(topic) is { } implied) return implied;
        var stored = Topic(topic) is { } found ? StoredRoles.GetValueOrDefault(found.Id) : null;
        if (stored is { IsAutoCreated: false }) return stored;
        return ConfigsOf(ConfigResource.Topic(topic)).GetValueOrDefault(TopicRole.JournalKey) == TopicRole.JournalValue
            ? TopicRole.ImpliedJournal
            : stored ?? TopicRole.Plain;
    }

    public PartitionImage? Partition(TopicPartition partition) =>
        Topics.TryGetValue(partition.Topic, out var topic) && (uint)partition.Partition < (uint)topic.Partitions.Length
            ? topic.Partitions[partition.Partition]
            : null;

    /// <summary>True if the broker is registered, not fenced, and not about to stop.</summary>
    public bool IsActive(BrokerId id) => Brokers.TryGetValue(id, out var broker) && broker.IsActive;

    /// <summary>The brokers without the nodes that are only controllers.</summary>
    public IEnumerable<BrokerImage> DataBrokers => Brokers.Values.Where(b => !b.IsOnlyController);

    /// <summary>The brokers that serve clients.</summary>
    public IEnumerable<BrokerImage> ServingBrokers => DataBrokers.Where(b => !b.IsFenced);

    /// <summary>True if the broker is registered and not fenced.</summary>
    public bool IsServing(BrokerId id) => Brokers.TryGetValue(id, out var broker) && !broker.IsFenced;

    /// <summary>The configs that were set at run time for that resource. The result is empty if there are none.</summary>
    public ImmutableSortedDictionary<string, string> ConfigsOf(ConfigResource resource) =>
        Configs.GetValueOrDefault(resource, ImmutableSortedDictionary<string, string>.Empty);

    public bool HasReplicas(BrokerId broker) => ReplicaCounts.Of(broker).Replicas > 0;

    /// <summary>Returns the name of the topic that differs from this name at most in dots and underscores, or null.</summary>
    public string? CollidingName(string name) =>
        TopicNames.CollisionKey(name) is var key && Topics.ContainsKey(key) ? key : DottedNames.GetValueOrDefault(key);

    /// <summary>Returns the topics whose partitions, configs, role, sinks or mirror differ from those of another image. If both images
    /// come from the same recent image, the cost does not depend on the number of other topics.</summary>
    public ImmutableArray<TopicChange> TopicsChangedSince(MetadataImage before) =>
    [
        .. (Trail.Difference(before.Trail) ?? TopicsById.Keys.Union(before.TopicsById.Keys))
            .Select(id => new TopicChange(id, before.Topic(id), Topic(id)))
            .Where(change => !ReferenceEquals(change.Before, change.Now) || (change.Now is { } topic && HasOtherSettings(topic, before))),
    ];

    /// <summary>True if both images have the same serving brokers, topics, partitions and leaders. Clients with the other image then find
    /// all brokers and leaders.</summary>
    public bool LeadsClientsLike(MetadataImage other)
    {
        if (ReferenceEquals(Topics, other.Topics) && ReferenceEquals(Brokers, other.Brokers)) return true;
        if (!ServingBrokers.Select(b => (b.Id, b.Epoch)).SequenceEqual(other.ServingBrokers.Select(b => (b.Id, b.Epoch)))) return false;
        return TopicsChangedSince(other).All(static change => change is (_, { } before, { } now) && HaveSameLeaders(before, now));
    }

    /// <summary>The topics and partitions of this image, with the leaders, the ISRs and the brokers of a newer one. The version stays the
    /// same, as other changes are missing.</summary>
    public MetadataImage WithLeadersOf(MetadataImage newer)
    {
        Invariant.Holds(newer.Version >= Version);
        if (newer.Version == Version) return this;
        var image = this with { Brokers = newer.Brokers };
        foreach (var change in newer.TopicsChangedSince(this))
            if (change is (_, { } topic, { } now) && !ReferenceEquals(now, topic))
                image = image.WithTopic(topic with { Partitions = now.Partitions[..topic.Partitions.Length] });
        return image;
    }

    /// <summary>The same version, with no leader for these partitions.</summary>
    public MetadataImage WithoutLeaders(IEnumerable<TopicPartition> partitions)
    {
        var image = this;
        foreach (var ofTopic in partitions.ToLookup(p => p.Topic, p => p.Partition))
        {
            var topic = Topics[ofTopic.Key];
            image = image.WithTopic(Changed(topic, [.. ofTopic.Select(p => topic.Partitions[p] with { Leader = BrokerId.None })]));
        }
        return image;
    }

    /// <exception cref="InvalidOperationException">The delta does not start at this version.</exception>
    public MetadataImage Apply(MetadataDelta delta)
    {
        Invariant.Holds(delta.From == Version);
        var image = this;
        foreach (var change in delta.Events) image = image.Apply(change);
        return image;
    }

    public MetadataImage Apply(MetadataEvent change) => With(change) with
    {
        Version = Version + 1,
        OwnBytes = OwnBytes + GrowthOf(change),
        Removed = Allows(MetadataVersion.V10) ? Removed.After(this, change) : Removed,
    };

    private long GrowthOf(MetadataEvent change) => change switch
    {
        MetadataEvent.TopicCreated e => MetadataSize.Of(e.Topic) - MetadataSize.Of(Topic(e.Topic.Id)),
        MetadataEvent.PartitionsAdded e => (long)MetadataSize.PartitionBytes * e.Partitions.Length,
        MetadataEvent.TopicDeleted e when TopicsById[e.Topic] is var topic && ConfigResource.Topic(topic.Name) is var resource =>
            -MetadataSize.Of(topic) - MetadataSize.Of(resource, ConfigsOf(resource)) - SinksOf(topic.Id).Sum(MetadataSize.Of),
        MetadataEvent.ConfigChanged e => MetadataSize.Of(e.Resource, ConfigsAfter(e)) - MetadataSize.Of(e.Resource, ConfigsOf(e.Resource)),
        MetadataEvent.AclCreated(var acl) when !Acls.All.Contains(acl) => MetadataSize.Of(acl),
        MetadataEvent.AclDeleted(var acl) when Acls.All.Contains(acl) => -MetadataSize.Of(acl),
        MetadataEvent.SinkChanged(var sink) => MetadataSize.Of(sink) - MetadataSize.Of(Sink(sink.Name)),
        MetadataEvent.SinkDeleted(var name) => -MetadataSize.Of(Sink(name)),
        MetadataEvent.MirrorChanged(var mirror) => MetadataSize.Of(mirror) - MetadataSize.Of(Mirrors.Mirror(mirror.Name)),
        MetadataEvent.MirrorDeleted(var name) => -MetadataSize.Of(Mirrors.Mirror(name)),
        MetadataEvent.BackupChanged(var backup) => MetadataSize.Of(backup) - MetadataSize.Of(Backups.GetValueOrDefault(backup.Name)),
        MetadataEvent.BackupDeleted(var name) => -MetadataSize.Of(Backups.GetValueOrDefault(name)),
        _ => 0,
    };

    private MetadataImage With(MetadataEvent change) => change switch
    {
        MetadataEvent.ClusterCreated e => this with { ClusterId = e.ClusterId },
        MetadataEvent.MetadataVersionRaised e => this with { MetadataVersion = e.Level },
        MetadataEvent.BrokerRegistered e => this with { Brokers = Brokers.SetItem(e.Broker.Id, e.Broker) },
        MetadataEvent.BrokerChanged e => WithBroker(e),
        MetadataEvent.BrokerUnregistered e => this with { Brokers = Brokers.Remove(e.Broker) },
        MetadataEvent.VotersRecorded e => this with { Voters = e.Voters },
        MetadataEvent.TopicCreated e => WithTopic(e.Topic).With(e.Topic.Id, e.Replication),
        MetadataEvent.PartitionsAdded e =>
            WithTopic(TopicsById[e.Topic] with { Partitions = TopicsById[e.Topic].Partitions.AddRange(e.Partitions) }),
        MetadataEvent.PartitionsChanged e => WithTopic(Changed(TopicsById[e.Topic], e.Partitions)).With(e.Topic, e.Replication),
        MetadataEvent.TopicDeleted e => Without(TopicsById[e.Topic]),
        MetadataEvent.ConfigChanged e => WithConfigs(e),
        MetadataEvent.TopicRoleChanged e => WithRole(TopicsById[e.Topic], e.Role),
        MetadataEvent.SinkChanged(var sink) => this with { Sinks = Sinks.With(sink), Trail = Trail.Add(sink.Topic) },
        MetadataEvent.SinkDeleted e => Without(Sinks.ByName[e.Name]),
        MetadataEvent.CredentialChanged e => this with
        {
            Credentials = e.Credential is null
                ? Credentials.Remove((e.User, e.Mechanism))
                : Credentials.SetItem((e.User, e.Mechanism), e.Credential),
        },
        MetadataEvent.RoutesChanged e => this with { Routes = Routes.Apply(e) },
        MetadataEvent.MirrorsChanged e => this with
        {
            Mirrors = Mirrors.Apply(e),
            Trail = Mirrors.TopicsAffectedBy(e).Aggregate(Trail, static (trail, topic) => trail.Add(topic)),
        },
        MetadataEvent.BackupChanged(var backup) => this with { Backups = Backups.SetItem(backup.Name, backup) },
        MetadataEvent.BackupDeleted(var name) => this with { Backups = Backups.Remove(name) },
        MetadataEvent.SchemaLossCounted(var losses) => this with { SchemaLosses = losses },
        MetadataEvent.AclCreated e => this with { Acls = Acls.Add(e.Acl) },
        MetadataEvent.AclDeleted e => this with { Acls = Acls.Remove(e.Acl), Mirrors = Mirrors.WithoutAcl(e.Acl) },
        // These events only record what has happened.
        MetadataEvent.UncleanElection or MetadataEvent.RecordsLost or MetadataEvent.ReplicaRemoved => this,
        MetadataEvent.ProducerIdsAllocated => this, // Only the controller counts producer ids.
        _ => throw new ArgumentOutOfRangeException(nameof(change), change, "Unknown metadata event."),
    };

    /// <summary>The same content at another version, for an image that is restored from a snapshot.</summary>
    internal MetadataImage At(long version) => this with { Version = version };

    private MetadataImage WithBroker(MetadataEvent.BrokerChanged e)
    {
        var broker = Brokers[e.Broker];
        Invariant.Holds(broker.Epoch == e.Epoch);
        broker = broker with { IsFenced = e.IsFenced, IsStopping = e.IsStopping, IsDraining = e.IsDraining };
        return this with { Brokers = Brokers.SetItem(e.Broker, broker) };
    }

    private MetadataImage WithTopic(TopicImage topic)
    {
        for (var i = 0; i < topic.Partitions.Length; i++) Invariant.Holds(topic.Partitions[i].Index == i);
        return this with
        {
            Topics = Topics.SetItem(topic.Name, topic),
            TopicsById = TopicsById.SetItem(topic.Id, topic),
            DottedNames = topic.Name.Contains('.') ? DottedNames.SetItem(TopicNames.CollisionKey(topic.Name), topic.Name) : DottedNames,
            ReplicaCounts = ReplicaCounts.Replace(Topic(topic.Id)?.Partitions ?? [], topic.Partitions),
            Trail = Trail.Add(topic.Id),
        };
    }

    private MetadataImage With(TopicId topic, ReplicationChoice choice) =>
        choice is ReplicationChoice.Unknown ? this : this with { Replications = Replications.SetItem(topic, choice) };

    private MetadataImage WithRole(TopicImage topic, TopicRole role) => this with
    {
        StoredRoles = StoredRoles.SetItem(topic.Id, role),
        Routes = role == TopicRole.Plain ? Routes.WithoutTopic(topic.Name) : Routes,
        Trail = Trail.Add(topic.Id),
    };

    private bool HasOtherSettings(TopicImage topic, MetadataImage other)
    {
        var resource = ConfigResource.Topic(topic.Name);
        return ConfigsOf(resource) != other.ConfigsOf(resource) || SinksOf(topic.Id) != other.SinksOf(topic.Id)
            || StoredRoles.GetValueOrDefault(topic.Id) != other.StoredRoles.GetValueOrDefault(topic.Id)
            || Mirrors.Topic(topic.Id) != other.Mirrors.Topic(topic.Id) || Mirrors.MirrorOf(topic.Id) != other.Mirrors.MirrorOf(topic.Id)
            || Mirrors.RestoredAtMs(topic.Id) != other.Mirrors.RestoredAtMs(topic.Id);
    }

    private static bool HaveSameLeaders(TopicImage a, TopicImage b)
    {
        if (ReferenceEquals(a, b)) return true;
        if (a.Partitions.Length != b.Partitions.Length) return false;
        for (var i = 0; i < a.Partitions.Length; i++)
            if ((a.Partitions[i].Leader, a.Partitions[i].LeaderEpoch) != (b.Partitions[i].Leader, b.Partitions[i].LeaderEpoch))
                return false;
        return true;
    }

    private static TopicImage Changed(TopicImage topic, ImmutableArray<PartitionImage> changes)
    {
        var partitions = topic.Partitions.ToBuilder();
        foreach (var change in changes) partitions[change.Index] = change;
        return topic with { Partitions = partitions.DrainToImmutable() };
    }

    private MetadataImage Without(SinkImage sink) => this with { Sinks = Sinks.Without(sink), Trail = Trail.Add(sink.Topic) };

    private MetadataImage Without(TopicImage topic) => this with
    {
        Topics = Topics.Remove(topic.Name),
        TopicsById = TopicsById.Remove(topic.Id),
        Configs = Configs.Remove(ConfigResource.Topic(topic.Name)),
        Routes = Routes.WithoutTopic(topic.Name),
        Sinks = Sinks.WithoutTopic(topic.Id),
        Mirrors = Mirrors.WithoutTopic(topic.Id),
        StoredRoles = StoredRoles.Remove(topic.Id),
        Replications = Replications.Remove(topic.Id),
        DottedNames = DottedNames.Remove(TopicNames.CollisionKey(topic.Name)),
        ReplicaCounts = ReplicaCounts.Replace(topic.Partitions, []),
        Trail = Trail.Add(topic.Id),
    };

    private ImmutableSortedDictionary<string, string> ConfigsAfter(MetadataEvent.ConfigChanged e)
    {
        var configs = ConfigsOf(e.Resource).ToBuilder();
        foreach (var (key, value) in e.Changes)
            if (value is null) configs.Remove(key);
            else configs[key] = value;
        return configs.ToImmutable();
    }

    private MetadataImage WithConfigs(MetadataEvent.ConfigChanged e)
    {
        var configs = ConfigsAfter(e);
        var all = configs.Count == 0 ? Configs.Remove(e.Resource) : Configs.SetItem(e.Resource, configs);
        var added = e.Resource.Type is ConfigResourceType.Group or ConfigResourceType.ClientQuota ? all.Count - Configs.Count : 0;
        var trail = e.Resource.Type == ConfigResourceType.Topic && Topic(e.Resource.Name) is { } topic ? Trail.Add(topic.Id) : Trail;
        return this with { Configs = all, ConfiguredGroups = ConfiguredGroups + added, Trail = trail };
    }
}

/// <summary>What a config belongs to.</summary>
/// <param name="Name">A topic name, a group id, or a broker id in decimal. It is empty for the defaults of all brokers.</param>
internal readonly record struct ConfigResource(ConfigResourceType Type, string Name)
{
    /// <summary>The dynamic defaults of all brokers.</summary>
    public static readonly ConfigResource AllBrokers = new(ConfigResourceType.Broker, "");

    /// <inheritdoc cref="StableHash"/>
    public override int GetHashCode() => Name is null ? (int)Type : StableHash.Of(Name) + (int)Type;

    public static ConfigResource Topic(string name) => new(ConfigResourceType.Topic, name);

    /// <summary>A group can have configs before it has members, and keeps them after its members have left.</summary>
    public static ConfigResource Group(string id) => new(ConfigResourceType.Group, id);

    public static ConfigResource Broker(BrokerId id) => new(ConfigResourceType.Broker, id.ToString());
}
