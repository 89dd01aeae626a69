using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>The sinks of the cluster, as a part of the <see cref="MetadataImage"/>.</summary>
/// <remarks>Invariant: both indexes contain the same sinks, and each sink's topic exists.</remarks>
internal sealed record SinkTable
{
    public static readonly SinkTable Empty = new();

    public ImmutableSortedDictionary<string, SinkImage> ByName { get; private init; } =
        ImmutableSortedDictionary.Create<string, SinkImage>(StringComparer.Ordinal);

    private ImmutableDictionary<TopicId, ImmutableArray<SinkImage>> ByTopic { get; init; } =
        ImmutableDictionary<TopicId, ImmutableArray<SinkImage>>.Empty;

    /// <summary>Returns the sinks of a topic, ordered by name. The array stays the same while these sinks don't change.</summary>
    public ImmutableArray<SinkImage> Of(TopicId topic) => ByTopic.GetValueOrDefault(topic, []);

    public SinkTable With(SinkImage sink) => Indexed(ByName.SetItem(sink.Name, sink), sink.Topic);

    public SinkTable Without(SinkImage sink) => Indexed(ByName.Remove(sink.Name), sink.Topic);

    public SinkTable WithoutTopic(TopicId topic) => Of(topic).Aggregate(this, (table, sink) => table.Without(sink));

    private SinkTable Indexed(ImmutableSortedDictionary<string, SinkImage> byName, TopicId topic)
    {
        ImmutableArray<SinkImage> sinks = [.. byName.Values.Where(sink => sink.Topic == topic)];
        return this with { ByName = byName, ByTopic = sinks.IsEmpty ? ByTopic.Remove(topic) : ByTopic.SetItem(topic, sinks) };
    }
}
