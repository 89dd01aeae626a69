using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Modules;

namespace ActorBroker.Kafka.Handlers.Metadata;

/// <summary>Creates the handlers of the APIs that describe the cluster, its topics and its features.</summary>
internal static class MetadataApis
{
    public static IApiHandler[] All(BrokerParts parts, IController controller) =>
    [
        new ApiVersionsHandler(parts.Metadata),
        new UpdateFeaturesHandler(controller),
        new MetadataHandler(parts.Metadata, controller, new TopicIds(parts.Environment.NewId), parts.Options),
        new DescribeClusterHandler(parts.Metadata, parts.Options),
        new DescribeTopicPartitionsHandler(parts.Metadata),
    ];
}
