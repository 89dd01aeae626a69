using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Refuses the changes of a topic after which conditional appends would miss records, or compaction would remove events.</summary>
internal static class KeyIndexRules
{
    /// <summary>Checks the configs of a new topic, or a change of them.</summary>
    /// <param name="changes">A null value deletes the key.</param>
    public static Verdict Check(MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes)
    {
        var before = image.ConfigsOf(ConfigResource.Topic(topic));
        var (isIndexed, keepsSequences) = (After(TopicConfigs.KeyIndex) == "true", After(TopicConfigs.CompactionStrategy) == "sequence");
        if (!keepsSequences && before.GetValueOrDefault(TopicConfigs.CompactionStrategy) == "sequence")
            return new(
                ErrorCode.InvalidConfig,
                $"'{topic}' must keep {TopicConfigs.CompactionStrategy}=sequence, or compaction would leave one record of each key.");
        if (keepsSequences && (!isIndexed || After("cleanup.policy") != "compact"))
            return new(
                ErrorCode.InvalidConfig,
                $"{TopicConfigs.CompactionStrategy}=sequence needs {TopicConfigs.KeyIndex}=true and cleanup.policy=compact in the topic.");
        if (isIndexed && image.Topic(topic) is { IsInternal: true })
            return new(ErrorCode.InvalidConfig, $"'{topic}' is internal, and can't have a key index.");
        return isIndexed ? VersionGate.Needs(image, MetadataVersion.V3, "A key index") : Verdict.Ok;

        string? After(string key) => changes.TryGetValue(key, out var value) ? value : before.GetValueOrDefault(key);
    }

    /// <summary>With more partitions, a key would move away from its records, and its sequence numbers would start again.</summary>
    public static Verdict CheckMorePartitions(MetadataImage image, string topic) =>
        TopicConfigs.KeyIndex.Of(image, topic)
            ? new(
                ErrorCode.InvalidPartitions,
                $"'{topic}' has {TopicConfigs.KeyIndex}=true: with more partitions, its keys would lose their sequence numbers.")
            : Verdict.Ok;
}
