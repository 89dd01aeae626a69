namespace ActorBroker.Protocol.Kafka;

/// <summary>Moves all replicas away from a broker, which then gets no new replicas. Only ActorBroker has this API.</summary>
/// <param name="Cancel">Cancels the decommission, so that the broker can be assigned replicas again. Unfinished moves are canceled unless
/// the partition depends on the new replica.</param>
[KafkaRequest<DecommissionBrokerResponse>(1000, "0", Flexible = "0+")]
internal sealed partial record DecommissionBrokerRequest(BrokerId Broker, int TimeoutMs, bool Cancel = false);

/// <param name="Moving">The number of partitions that are being moved.</param>
internal sealed partial record DecommissionBrokerResponse(
    ErrorCode ErrorCode, string? ErrorMessage = null, int Moving = 0, [First] int ThrottleTimeMs = 0);
