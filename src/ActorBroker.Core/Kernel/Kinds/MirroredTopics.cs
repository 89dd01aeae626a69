using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;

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
    public static string? Rejection(MetadataImage image, string topic, string action) => image.MirrorOf(topic) switch
    {
        null => null,
        var restore when image.IsBeingRestored(topic) =>
            $"Topic '{topic}' is being restored from a backup, so you can't {action} yet. See: actorbroker mirror status {restore}",
        var mirror => $"Topic '{topic}' is a read-only copy that belongs to mirror '{mirror}', so you can't {action}. Use the source "
            + $"cluster, or run: actorbroker mirror promote {mirror} --topic {topic}",
    };

    /// <summary>True if a read-only topic will become writable without an operator, so that its writers should retry.</summary>
    public static bool IsAboutToOpen(MetadataImage image, string topic) => image.MirrorOf(topic) is null || image.IsBeingRestored(topic)
        || image.Mirrors.Topic(image.Topic(topic)!.Id)!.Phase is MirrorPhase.Sealing;
}
