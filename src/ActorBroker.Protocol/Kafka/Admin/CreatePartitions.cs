namespace ActorBroker.Protocol.Kafka;

/// <summary>Adds partitions to topics. From v3 on, the broker may answer with ThrottlingQuotaExceeded (KIP-599).</summary>
[KafkaRequest<CreatePartitionsResponse>(37, "0-3", Flexible = "2+")]
internal sealed partial record CreatePartitionsRequest(CreatePartitionsRequest.Topic[] Topics, int TimeoutMs, bool ValidateOnly = false)
{
    /// <inheritdoc cref="ProduceRequest.AsOwner"/>
    [Tag(10_000)] public bool AsOwner { get; init; }

    /// <param name="Count">The new total number of partitions.</param>
    /// <param name="Assignments">The brokers of each new partition. With null the controller selects them.</param>
    public readonly record struct Topic(string Name, int Count, Assignment[]? Assignments);

    public readonly record struct Assignment(BrokerId[] BrokerIds);
}

internal sealed partial record CreatePartitionsResponse(CreatePartitionsResponse.Result[] Results, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result(string Name, ErrorCode ErrorCode, string? ErrorMessage = null);
}
