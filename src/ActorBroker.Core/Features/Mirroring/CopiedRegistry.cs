using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Mirroring;

/// <summary>Warns if a mirror or a restore copies records without the schema registry that assigned their schema IDs. The registry is not
/// added automatically, because this cluster may have its own, and a mirrored one is read-only.</summary>
internal static class CopiedRegistry
{
    /// <summary>The topic of another product's registry has no kind, so only its name identifies it.</summary>
    /// <param name="registry">The name of this cluster's schema registry topic.</param>
    public static bool Is(string topic, TopicKind kind, string registry) => kind is TopicKind.Schemas || topic == registry;

    /// <param name="topic">The source's registry topic.</param>
    /// <param name="origin">The ID of the first topic in its chain of copies.</param>
    /// <returns>Null if this cluster's registry is, or will be, that of the source.</returns>
    public static string? WarningFor(MetadataImage image, string registry, string topic, TopicId origin, bool isSelected)
    {
        if (isSelected)
            return topic == registry
                ? null
                : $"The source's schema registry uses topic '{topic}', but this cluster's uses '{registry}'. To serve the copied "
                    + $"schemas, set schema.registry.topic={topic} on every broker.";
        if (image.Topic(registry) is not { } own)
            return "The source's schema registry is not copied, so records that use its schemas can't be decoded here. To copy it, "
                + $"also select topic '{topic}'.";
        return own.Id == origin || image.Mirrors.OriginOf(own.Id) == origin
            ? null
            : "This cluster's schema registry is not a copy of the source's, so the schema IDs in the copied records may be unknown "
                + "here, or refer to other schemas.";
    }
}
