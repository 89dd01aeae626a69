using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Kinds;

/// <summary>What a topic rejects while a mirror writes it, in addition to the rules of its kind.</summary>
internal static class MirroredTopics
{
    /// <returns>Why the operation is rejected, or null if it is allowed or the topic is writable.</returns>
    public static string? ProblemWith(MetadataImage image, string topic, TopicOperation operation) =>
        operation is TopicOperation.AddSink or TopicOperation.DeleteTopic or TopicOperation.RemoveKind
            ? null
            : Rejection(image, topic, KindRules.PhraseOf(operation));

    /// <param name="action">Completes the phrase "you can't".</param>
    /// <returns>Null if the topic is writable.</returns>
    public static string? Rejection(MetadataImage image, string topic, string action) => image.MirrorOf(topic) is { } mirror
        ? $"Topic '{topic}' is a read-only copy that belongs to mirror '{mirror}', so you can't {action}. Use the source cluster, or "
            + $"run: actorbroker mirror promote {mirror} --topic {topic}"
        : null;
}
