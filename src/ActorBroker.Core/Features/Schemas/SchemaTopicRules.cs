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

    public IEnumerable<InternalReplication> GrowingTopics(MetadataImage image, BrokerSettings settings) => image.StoredRoles
        .Where(role => role.Value.Kind is TopicKind.Schemas).Select(role => image.Topic(role.Key)!.Name)
        .Where(topic => image.MirrorOf(topic) is null).Select(topic => ReplicationOf(topic, settings));

    public static InternalReplication ReplicationOf(string topic, BrokerSettings settings) =>
        new(topic, BrokerConfigs.SchemaRegistryReplicationFactor.Of(settings), BrokerConfigs.SchemaRegistryMinIsr.Of(settings));
}
