namespace ActorBroker.Protocol.Kafka;

/// <summary>Deletes the ACLs that filters select (KIP-140).</summary>
[KafkaRequest<DeleteAclsResponse>(31, "1-3", Flexible = "2+")]
internal sealed partial record DeleteAclsRequest(AclFilter[] Filters)
{
    /// <summary>See <see cref="DescribeAclsRequest.IncludeSubjects"/>. It affects only the response, not what is deleted.</summary>
    [Tag(10_000)] public bool IncludeSubjects { get; init; }
}

/// <param name="FilterResults">The results are in the order of the request.</param>
internal sealed partial record DeleteAclsResponse(DeleteAclsResponse.FilterResult[] FilterResults, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct FilterResult(ErrorCode ErrorCode, string? ErrorMessage, MatchingAcl[] MatchingAcls);

    /// <param name="ErrorCode">Without an error the broker has deleted the ACL.</param>
    public readonly record struct MatchingAcl(ErrorCode ErrorCode, string? ErrorMessage, [Inline] Acl Acl);
}
