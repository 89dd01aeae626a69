using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>The topics or queues that the last events of an image have changed, newest first. Images share the part of the trail that they
/// have in common, so comparing two images costs only what has changed between them.</summary>
internal sealed class ChangeTrail<TKey>
    where TKey : notnull
{
    /// <summary>A new trail begins after this many changes, which limits the memory. The next comparison then visits everything.</summary>
    public const int MaxLength = 4096;

    /// <summary>What has changed. It has no meaning at the beginning of a trail.</summary>
    private readonly TKey? _key;

    /// <summary>Null at the beginning of a trail.</summary>
    private readonly ChangeTrail<TKey>? _earlier;
    private readonly int _length;

    /// <summary>Begins a trail.</summary>
    public ChangeTrail()
    {
    }

    private ChangeTrail(TKey key, ChangeTrail<TKey> earlier)
    {
        _key = key;
        _earlier = earlier;
        _length = earlier._length + 1;
    }

    public ChangeTrail<TKey> Add(TKey key) => _length == MaxLength ? new() : new(key, this);

    /// <summary>Returns the keys that are on only one of the trails, or null if the trails have no common part.</summary>
    public HashSet<TKey>? Difference(ChangeTrail<TKey> other)
    {
        HashSet<TKey> keys = [];
        for (var (one, two) = (this, other); one != two;)
        {
            if (one._length < two._length) (one, two) = (two, one);
            if (one._earlier is null) return null;
            keys.Add(one._key!);
            one = one._earlier;
        }

        return keys;
    }
}

/// <summary>A topic whose partitions, configs, role or sinks differ between two images.</summary>
/// <param name="Before">Null if the topic was created.</param>
/// <param name="Now">Null if the topic was deleted.</param>
internal readonly record struct TopicChange(TopicId Id, TopicImage? Before, TopicImage? Now)
{
    public string Name => (Now ?? Before)!.Name;
}
