namespace ActorBroker.Protocol.Kafka;

/// <summary>Sets or removes quotas (KIP-546).</summary>
[KafkaRequest<AlterClientQuotasResponse>(49, "0-1", Flexible = "1+")]
internal sealed partial record AlterClientQuotasRequest(AlterClientQuotasRequest.Entry[] Entries, bool ValidateOnly = false)
{
    public readonly record struct Entry(QuotaEntityPart[] Entity, Op[] Ops);

    /// <param name="Value">The broker ignores the value if <paramref name="Remove"/> is set.</param>
    public readonly record struct Op(string Key, double Value, bool Remove);
}

internal sealed partial record AlterClientQuotasResponse(AlterClientQuotasResponse.Entry[] Entries, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Entry(ErrorCode ErrorCode, string? ErrorMessage, QuotaEntityPart[] Entity);
}

/// <summary>A user, a client id or an address with quotas.</summary>
/// <param name="EntityType">The type is <c>user</c>, <c>client-id</c> or <c>ip</c>.</param>
/// <param name="EntityName">Null stands for each entity without a quota of its own.</param>
internal readonly record struct QuotaEntityPart(string EntityType, string? EntityName);
