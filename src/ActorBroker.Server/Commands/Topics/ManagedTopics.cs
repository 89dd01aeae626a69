using ActorBroker.Core.Kinds;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Lets a command consult the table of topic kinds, for the operations that a broker sees only as Produce requests.</summary>
internal static class ManagedTopics
{
    /// <summary>Returns why <c>dlq redrive</c> must not write to the topic, or null if it may. Its producer needs
    /// <c>ProducerOptions.AsOwner</c>, because a topic that accepts redriven records may reject other producers.</summary>
    public static string? ProblemWithRedriveTo(MetadataResponse.Topic topic) => ProblemWith(topic, TopicOperation.RedriveTo);

    /// <summary>Returns why the topic's kind rejects the operation, or null if it allows the operation.</summary>
    public static string? ProblemWith(MetadataResponse.Topic topic, TopicOperation operation, bool asOwner = false)
    {
        var kind = KindOf(topic);
        return Enum.IsDefined(kind) ? TopicKinds.ProblemWith(topic.Name!, new(kind, topic.Owner), operation, asOwner) : UnknownKind(topic);
    }

    /// <summary>Returns why <c>topics copy</c> would break the kind of its source, or null if it would not.</summary>
    public static string? ProblemWithCopyFrom(MetadataResponse.Topic source, bool byKey, bool createsTarget)
    {
        var kind = KindOf(source);
        if (!Enum.IsDefined(kind)) return UnknownKind(source);
        var rules = TopicKinds.Of(kind);
        var consequence = rules.CopyFrom.Scope switch
        {
            CopyScope.None => "you can't copy it",
            CopyScope.ExistingTarget when createsTarget => "a copy can't have the same kind",
            CopyScope.SamePartitions when byKey => "you can't repartition it",
            _ => null,
        };
        // Unlike other rejections, this one does not suggest removing the kind, which would put the original at risk.
        return consequence is null ? null : $"Topic '{source.Name}' is {rules.Description}, so {consequence}. {rules.CopyFrom.Advice}";
    }

    /// <summary>Kafka reports no kinds, but it does mark its internal topics.</summary>
    private static TopicKind KindOf(MetadataResponse.Topic topic) =>
        topic is { Kind: TopicKind.Plain, IsInternal: true } ? TopicKind.Internal : topic.Kind;

    private static string UnknownKind(MetadataResponse.Topic topic) =>
        $"Topic '{topic.Name}' is of a kind that this release does not recognize. Use the CLI version that matches the broker.";
}
