namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the resources that have configs (KIP-1142). v0 lists only the subscriptions for client metrics (KIP-1000), of which
/// ActorBroker has none.</summary>
/// <param name="ResourceTypes">An empty list means all types.</param>
[KafkaRequest<ListConfigResourcesResponse>(74, "0-1", Flexible = "0+")]
internal sealed partial record ListConfigResourcesRequest([Versions("1+")] ConfigResourceType[] ResourceTypes);

internal sealed partial record ListConfigResourcesResponse(
    ErrorCode ErrorCode, ListConfigResourcesResponse.Resource[] ConfigResources, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Resource(
        string ResourceName, [Versions("1+")] ConfigResourceType ResourceType = ConfigResourceType.ClientMetrics);
}
