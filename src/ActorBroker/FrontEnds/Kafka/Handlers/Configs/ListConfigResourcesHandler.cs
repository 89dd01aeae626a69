using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Kafka.Handlers.Configs;

/// <summary>Unlike Kafka, it omits the topics and groups that the client may not describe, as other listings do.</summary>
internal sealed class ListConfigResourcesHandler(MetadataCache metadata)
    : ApiHandler<ListConfigResourcesRequest, ListConfigResourcesResponse>
{
    private static readonly ConfigResourceType[] Types =
    [
        ConfigResourceType.Topic, ConfigResourceType.Broker, ConfigResourceType.BrokerLogger, ConfigResourceType.ClientMetrics,
        ConfigResourceType.Group,
    ];

    protected override Rule Permissions => new Rule()
        .Cluster(AclOperation.DescribeConfigs, (_, need) => new(need.Error, []))
        .Hides(Permission.DescribeTopic, (_, response, access) =>
            Visible(response, ConfigResourceType.Topic, Permission.DescribeTopic, access))
        .Hides(Permission.DescribeGroup, (_, response, access) =>
            Visible(response, ConfigResourceType.Group, Permission.DescribeGroup, access));

    protected override ValueTask<ListConfigResourcesResponse> HandleAsync(ListConfigResourcesRequest request, RequestContext context)
    {
        var types = context.Version == 0 ? [ConfigResourceType.ClientMetrics] : request.ResourceTypes is [] ? Types : request.ResourceTypes;
        if (types.Except(Types).Any()) return new(new ListConfigResourcesResponse(ErrorCode.UnsupportedVersion, []));
        var image = metadata.Current;
        var resources =
            from type in types.Distinct()
            from name in NamesOf(type, image).Order(StringComparer.Ordinal)
            select new ListConfigResourcesResponse.Resource(name, type);
        return new(new ListConfigResourcesResponse(ErrorCode.None, [.. resources]));
    }

    private static IEnumerable<string> NamesOf(ConfigResourceType type, MetadataImage image) => type switch
    {
        ConfigResourceType.Topic => image.Topics.Keys,
        ConfigResourceType.Broker or ConfigResourceType.BrokerLogger => image.ServingBrokers.Select(broker => broker.Id.ToString()),
        _ => image.Configs.Keys.Where(resource => resource.Type == type).Select(resource => resource.Name),
    };

    private static ListConfigResourcesResponse Visible(
        ListConfigResourcesResponse response, ConfigResourceType type, Permission permission, Access access) => response with
        {
            ConfigResources = Array.FindAll(
                response.ConfigResources, each => each.ResourceType != type || access.May(permission, each.ResourceName)),
        };
}
