namespace ActorBroker.Protocol.Kafka;

/// <summary>Returns RabbitMQ's policies, ordered by virtual host and name. Only ActorBroker has this API.</summary>
/// <param name="VirtualHost">Null means all virtual hosts.</param>
[KafkaRequest<DescribePoliciesResponse>(1058, "0", Flexible = "0+")]
internal sealed partial record DescribePoliciesRequest(string? VirtualHost);

internal sealed partial record DescribePoliciesResponse(
    ErrorCode ErrorCode, DescribePoliciesResponse.Policy[] Policies, [First] int ThrottleTimeMs = 0)
{
    /// <param name="Definition">A JSON object.</param>
    public sealed record Policy(string VirtualHost, string Name, string Pattern, string ApplyTo, int Priority, string Definition);
}
