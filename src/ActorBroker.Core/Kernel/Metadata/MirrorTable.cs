using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>The mirrors of the cluster and their topics, as a part of the <see cref="MetadataImage"/>.</summary>
/// <remarks>Invariants: each mirrored topic exists, and so does its mirror. Partitions are recorded only for mirrored topics.</remarks>
internal sealed record MirrorTable
{
    public static readonly MirrorTable Empty = new();

    public ImmutableSortedDictionary<string, MirrorImage> ByName { get; private init; } =
        ImmutableSortedDictionary.Create<string, MirrorImage>(StringComparer.Ordinal);

    public ImmutableDictionary<TopicId, MirroredTopic> Topics { get; private init; } = ImmutableDictionary<TopicId, MirroredTopic>.Empty;

    /// <summary>The ACLs that mirrors have created, each with the name of its mirror, which may delete it again.</summary>
    public ImmutableDictionary<Acl, string> Acls { get; private init; } = ImmutableDictionary<Acl, string>.Empty;

    private ImmutableDictionary<TopicId, ImmutableSortedDictionary<int, MirroredPartition>> Partitions { get; init; } =
        ImmutableDictionary<TopicId, ImmutableSortedDictionary<int, MirroredPartition>>.Empty;

    private ImmutableDictionary<TopicId, TopicId> Origins { get; init; } = ImmutableDictionary<TopicId, TopicId>.Empty;

    private ImmutableDictionary<TopicId, long> Restored { get; init; } = ImmutableDictionary<TopicId, long>.Empty;

    /// <summary>Returns when a topic was restored from a backup, in milliseconds since 1970, or 0 if it wasn't. Its records count as no
    /// older than this for <c>retention.ms</c>.</summary>
    public long RestoredAtMs(TopicId topic) => Restored.GetValueOrDefault(topic);

    /// <summary>Returns the ID that a topic had in the cluster where it was first created, or none unless a mirror has copied it. It
    /// outlives the mirror, so that an application that has stored the ID recognizes the topic after any number of promotions.</summary>
    public TopicId OriginOf(TopicId topic) => Origins.GetValueOrDefault(topic);

    public MirrorImage? Mirror(string name) => ByName.GetValueOrDefault(name);

    public MirroredTopic? Topic(TopicId id) => Topics.GetValueOrDefault(id);

    public MirrorImage? MirrorOf(TopicId topic) => Topic(topic) is { } mirrored ? ByName[mirrored.Mirror] : null;

    /// <summary>Returns the topics of a mirror, ordered by ID.</summary>
    public List<MirroredTopic> TopicsOf(string mirror) =>
        [.. Topics.Values.Where(topic => topic.Mirror == mirror).OrderBy(topic => topic.Topic.Value)];

    public int CountTopics(string mirror, MirrorPhase phase) =>
        Topics.Values.Count(topic => topic.Mirror == mirror && topic.Phase == phase);

    /// <summary>Returns the partitions of a topic whose leaders have reported anything.</summary>
    public ImmutableSortedDictionary<int, MirroredPartition> PartitionsOf(TopicId topic) =>
        Partitions.GetValueOrDefault(topic, ImmutableSortedDictionary<int, MirroredPartition>.Empty);

    public MirroredPartition Partition(TopicId topic, int index) => PartitionsOf(topic).GetValueOrDefault(index, MirroredPartition.New);

    public MirrorTable Apply(MetadataEvent.MirrorsChanged change) => change switch
    {
        MetadataEvent.MirrorChanged(var mirror) => this with { ByName = ByName.SetItem(mirror.Name, mirror) },
        MetadataEvent.MirrorDeleted(var name) => Without(name),
        MetadataEvent.MirroredTopicChanged(var topic) => With(topic),
        MetadataEvent.MirroredPartitionChanged(var topic, var index, var partition) =>
            this with { Partitions = Partitions.SetItem(topic, PartitionsOf(topic).SetItem(index, partition)) },
        MetadataEvent.TopicOriginChanged(var topic, var origin) => this with { Origins = Origins.SetItem(topic, origin) },
        MetadataEvent.TopicRestored(var topic, var atMs) => this with { Restored = Restored.SetItem(topic, atMs) },
        MetadataEvent.MirroredAclCreated(var mirror, var acl) => this with { Acls = Acls.SetItem(acl, mirror) },
        _ => throw new ArgumentOutOfRangeException(nameof(change), change, "Unknown mirror event."),
    };

    /// <summary>Returns the topics whose replicas and leaders must react to an event.</summary>
    public IEnumerable<TopicId> TopicsAffectedBy(MetadataEvent.MirrorsChanged change) => change switch
    {
        MetadataEvent.MirrorChanged(var mirror) => TopicsOf(mirror.Name).Select(topic => topic.Topic),
        MetadataEvent.MirrorDeleted(var name) => TopicsOf(name).Select(topic => topic.Topic),
        MetadataEvent.MirroredTopicChanged(var topic) => [topic.Topic],
        MetadataEvent.TopicRestored(var topic, _) => [topic],
        _ => [],
    };

    public MirrorTable WithoutTopic(TopicId topic) => Topics.ContainsKey(topic) || Origins.ContainsKey(topic)
        ? this with
        {
            Topics = Topics.Remove(topic),
            Partitions = Partitions.Remove(topic),
            Origins = Origins.Remove(topic),
            Restored = Restored.Remove(topic),
        }
        : this;

    public MirrorTable WithoutAcl(Acl acl) => Acls.ContainsKey(acl) ? this with { Acls = Acls.Remove(acl) } : this;

    /// <summary>Returns the events that restore this table.</summary>
    /// <param name="acls">All ACLs of the cluster, which determine the order.</param>
    public IEnumerable<MetadataEvent> ToEvents(IEnumerable<Acl> acls)
    {
        foreach (var mirror in ByName.Values) yield return new MetadataEvent.MirrorChanged(mirror);
        foreach (var topic in Topics.Values.OrderBy(topic => topic.Topic.Value))
        {
            yield return new MetadataEvent.MirroredTopicChanged(topic);
            foreach (var (index, partition) in PartitionsOf(topic.Topic))
                yield return new MetadataEvent.MirroredPartitionChanged(topic.Topic, index, partition);
        }
        foreach (var (topic, origin) in Origins.OrderBy(each => each.Key.Value))
            yield return new MetadataEvent.TopicOriginChanged(topic, origin);
        foreach (var (topic, atMs) in Restored.OrderBy(each => each.Key.Value)) yield return new MetadataEvent.TopicRestored(topic, atMs);
        foreach (var acl in acls.Where(Acls.ContainsKey)) yield return new MetadataEvent.MirroredAclCreated(Acls[acl], acl);
    }

    /// <summary>A promoted topic may be adopted by another mirror, so it keeps no reports.</summary>
    private MirrorTable With(MirroredTopic topic)
    {
        Invariant.Holds(ByName.ContainsKey(topic.Mirror));
        return this with
        {
            Topics = Topics.SetItem(topic.Topic, topic),
            Partitions = topic.IsReadOnly ? Partitions : Partitions.Remove(topic.Topic),
        };
    }

    private MirrorTable Without(string mirror)
    {
        var topics = TopicsOf(mirror);
        Invariant.Holds(!topics.Exists(topic => topic.IsReadOnly));
        return this with
        {
            ByName = ByName.Remove(mirror),
            Topics = Topics.RemoveRange(topics.Select(topic => topic.Topic)),
            Acls = Acls.RemoveRange(Acls.Where(acl => acl.Value == mirror).Select(acl => acl.Key)),
        };
    }
}
