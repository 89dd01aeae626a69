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
        // Kafka reports no kinds.
        var kind = topic is { Kind: TopicKind.Plain, IsInternal: true } ? TopicKind.Internal : topic.Kind;
        return Enum.IsDefined(kind)
            ? TopicKinds.ProblemWith(topic.Name!, new(kind, topic.Owner), operation, asOwner)
            : $"Topic '{topic.Name}' is of a kind that this release does not recognize. Use the CLI version that matches the broker.";
    }
}
