using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>The topics that the last events of an image have changed, newest first. Images share the part of the trail that they have in
/// common, so comparing two images costs only what has changed between them.</summary>
internal sealed class TopicTrail
{
    /// <summary>A new trail begins after this many changes, which limits the memory. The next comparison then visits all topics.</summary>
    public const int MaxLength = 4096;

    private readonly TopicId _topic;
    private readonly TopicTrail? _earlier;
    private readonly int _length;

    private TopicTrail(TopicId topic, TopicTrail? earlier) => (_topic, _earlier, _length) = (topic, earlier, earlier?._length + 1 ?? 0);

    public static TopicTrail Begin() => new(TopicId.None, null);

    public TopicTrail Add(TopicId topic) => _length == MaxLength ? Begin() : new(topic, this);

    /// <summary>Returns the topics that are on only one of the trails, or null if the trails have no common part.</summary>
    public HashSet<TopicId>? Difference(TopicTrail other)
    {
        HashSet<TopicId> topics = [];
        for (var (one, two) = (this, other); one != two;)
        {
            if (one._length < two._length) (one, two) = (two, one);
            if (one._earlier is null) return null;
            topics.Add(one._topic);
            one = one._earlier;
        }
        return topics;
    }
}

/// <summary>A topic whose partitions, configs, role or sinks differ between two images.</summary>
/// <param name="Before">Null if the topic was created.</param>
/// <param name="Now">Null if the topic was deleted.</param>
internal readonly record struct TopicChange(TopicId Id, TopicImage? Before, TopicImage? Now)
{
    public string Name => (Now ?? Before)!.Name;
}
