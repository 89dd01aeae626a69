namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the ACLs that a filter selects (KIP-140).</summary>
[KafkaRequest<DescribeAclsResponse>(29, "1-3", Flexible = "2+")]
internal sealed partial record DescribeAclsRequest([Inline] AclFilter Filter)
{
    /// <summary>True if the client knows <see cref="AclResourceType.Subject"/>. Kafka's clients reject a response with that type.</summary>
    [Tag(10_000)] public bool IncludeSubjects { get; init; }
}

internal sealed partial record DescribeAclsResponse
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    public Resource[] Resources { get; init; } = [];

    /// <summary>The ACLs of one pattern.</summary>
    public readonly record struct Resource(
        AclResourceType ResourceType, string ResourceName, AclPatternType PatternType, Description[] Acls);

    public readonly record struct Description(string Principal, string Host, AclOperation Operation, AclPermission PermissionType);
}
