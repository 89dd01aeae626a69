using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Schemas;

/// <summary>The controller's rules for the schema registry's topic, and for topics that validate schemas.</summary>
internal sealed class SchemaTopicRules : IControllerRules
{
    private static readonly string[] ValidationKeys =
    [
        TopicConfigs.KeySchemaValidation, TopicConfigs.KeySubjectNameStrategy, TopicConfigs.ValueSchemaValidation,
        TopicConfigs.ValueSubjectNameStrategy,
    ];

    /// <summary>An older broker would accept every record for the partitions that it leads.</summary>
    public ApiResult CheckConfigs(MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes) =>
        !image.Allows(MetadataVersion.V9) && ValidationKeys.Any(key => changes.GetValueOrDefault(key) is not null)
            ? VersionGate.Requires(MetadataVersion.V9, "Schema validation")
            : ApiResult.Ok;

    public IEnumerable<InternalReplication> GrowingTopics(MetadataImage image, BrokerSettings settings)
    {
        var replication = ReplicationOf(settings);
        return image.RoleOf(replication.Topic).Kind is TopicKind.Schemas && image.MirrorOf(replication.Topic) is null ? [replication] : [];
    }

    public static InternalReplication ReplicationOf(BrokerSettings settings) => new(
        BrokerConfigs.SchemaRegistryTopic.Of(settings), BrokerConfigs.SchemaRegistryReplicationFactor.Of(settings),
        BrokerConfigs.SchemaRegistryMinIsr.Of(settings));
}
