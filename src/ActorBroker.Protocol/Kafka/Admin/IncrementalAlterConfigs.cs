namespace ActorBroker.Protocol.Kafka;

/// <summary>Changes single configs of each resource (KIP-339).</summary>
[KafkaRequest<IncrementalAlterConfigsResponse>(44, "0-1", Flexible = "1+")]
internal sealed partial record IncrementalAlterConfigsRequest(
    IncrementalAlterConfigsRequest.Resource[] Resources, bool ValidateOnly = false)
{
    public readonly record struct Resource(ConfigResourceType ResourceType, string ResourceName, Config[] Configs);

    /// <param name="ConfigOperation">A client may send a value that the enumeration does not define.</param>
    public readonly record struct Config(string Name, ConfigOperation ConfigOperation, string? Value);
}

internal sealed partial record IncrementalAlterConfigsResponse(
    IncrementalAlterConfigsResponse.Result[] Responses, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result(ErrorCode ErrorCode, string? ErrorMessage, ConfigResourceType ResourceType, string ResourceName);
}
