using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>The rules for a key index, which any plain topic can have.</summary>
internal static class KeyIndexRules
{
    /// <summary>With more partitions, a key would move away from its records, and its sequence numbers would start again.</summary>
    public static ApiResult CheckMorePartitions(MetadataImage image, string topic) =>
        TopicConfigs.KeyIndex.Of(image, topic)
            ? new(
                ErrorCode.InvalidPartitions,
                $"Can't add partitions to topic '{topic}' because it has {TopicConfigs.KeyIndex}=true; its keys would lose their sequence "
                + "numbers.")
            : ApiResult.Ok;
}
