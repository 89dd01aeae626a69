namespace ActorBroker.Protocol.Kafka;

/// <summary>Replaces all configs of each resource.</summary>
[KafkaRequest<AlterConfigsResponse>(33, "0-2", Flexible = "2+")]
internal sealed partial record AlterConfigsRequest(AlterConfigsRequest.Resource[] Resources, bool ValidateOnly = false)
{
    public readonly record struct Resource(ConfigResourceType ResourceType, string ResourceName, Config[] Configs);

    public readonly record struct Config(string Name, string? Value);
}

internal sealed partial record AlterConfigsResponse(AlterConfigsResponse.Result[] Responses, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result(ErrorCode ErrorCode, string? ErrorMessage, ConfigResourceType ResourceType, string ResourceName);
}
