namespace ActorBroker.Protocol.Kafka;

/// <summary>Adds ACLs (KIP-140).</summary>
[KafkaRequest<CreateAclsResponse>(30, "1-3", Flexible = "2+")]
internal sealed partial record CreateAclsRequest(Acl[] Creations);

/// <param name="Results">The results are in the order of the request.</param>
internal sealed partial record CreateAclsResponse(CreateAclsResponse.Result[] Results, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result(ErrorCode ErrorCode, string? ErrorMessage);
}
