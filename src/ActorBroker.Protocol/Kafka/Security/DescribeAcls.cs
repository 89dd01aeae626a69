namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the ACLs that a filter selects (KIP-140).</summary>
/// <remarks>It repeats the fields of <see cref="AclFilter"/>, because an inline structure would supply the only list of tags.</remarks>
[KafkaRequest<DescribeAclsResponse>(29, "1-3", Flexible = "2+")]
internal sealed partial record DescribeAclsRequest(
    AclResourceType ResourceTypeFilter, string? ResourceNameFilter, AclPatternType PatternTypeFilter, string? PrincipalFilter,
    string? HostFilter, AclOperation Operation, AclPermission PermissionType)
{
    /// <summary>True if the client knows <see cref="AclResourceType.Subject"/>. Kafka's clients reject a response with that type.</summary>
    [Tag(10_000)] public bool IncludeSubjects { get; init; }

    public static DescribeAclsRequest Of(AclFilter filter) => new(
        filter.ResourceTypeFilter, filter.ResourceNameFilter, filter.PatternTypeFilter, filter.PrincipalFilter, filter.HostFilter,
        filter.Operation, filter.PermissionType);

    public AclFilter Filter() =>
        new(ResourceTypeFilter, ResourceNameFilter, PatternTypeFilter, PrincipalFilter, HostFilter, Operation, PermissionType);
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
