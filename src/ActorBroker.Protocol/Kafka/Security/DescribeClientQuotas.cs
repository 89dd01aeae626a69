namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists quotas (KIP-546).</summary>
/// <param name="Components">An entity must match all components.</param>
/// <param name="Strict">The response has only entities without other parts than those of <paramref name="Components"/>.</param>
[KafkaRequest<DescribeClientQuotasResponse>(48, "0-1", Flexible = "1+")]
internal sealed partial record DescribeClientQuotasRequest(DescribeClientQuotasRequest.Component[] Components, bool Strict = false)
{
    /// <summary>The values of <see cref="Component.MatchType"/>: a name, the default, or any name and the default.</summary>
    public const sbyte Exact = 0, Default = 1, Any = 2;

    /// <param name="Match">The name for <see cref="Exact"/>, else null.</param>
    public readonly record struct Component(string EntityType, sbyte MatchType, string? Match);
}

internal sealed partial record DescribeClientQuotasResponse
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    /// <summary>The list is null after an error.</summary>
    public Entry[]? Entries { get; init; }

    public readonly record struct Entry(QuotaEntityPart[] Entity, QuotaValue[] Values);

    public readonly record struct QuotaValue(string Key, double Value);
}
