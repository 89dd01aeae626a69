using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Kinds;

/// <summary>Decides which topics accept the dead letters of share groups and sinks (KIP-1191).</summary>
internal static class DeadLetterTopic
{
    /// <returns>Why the topic can't be used, or null if it can.</returns>
    public static string? ProblemWith(string topic, MetadataImage image) =>
        image.Topic(topic) is null ? "the topic does not exist"
            : image.MirrorOf(topic) is { } mirror && !image.IsBeingRestored(topic)
                ? $"the topic is a read-only copy that belongs to mirror '{mirror}'"
            : image.RoleOf(topic).Kind is var kind && !TopicKinds.Of(kind).Allows(TopicOperation.RouteTo)
                ? $"the topic is {TopicKinds.Of(kind).Description}"
            : !TopicConfigs.AcceptsDeadLetters.Of(image, topic)
                ? $"the topic is not configured with {TopicConfigs.AcceptsDeadLetters}=true"
            : null;

    /// <summary>Keeps the letters of a source partition together in one partition, unless that partition accepts no records now.</summary>
    public static int PartitionFor(TopicImage topic, int source)
    {
        var count = topic.Partitions.Length;
        var usual = source % count;
        return Enumerable.Range(usual, count).Select(i => i % count).FirstOrDefault(i => !topic.Partitions[i].IsUnwritable, usual);
    }
}
