namespace ActorBroker.Protocol.Kafka;

/// <summary>Removes a broker that will not return from the cluster's metadata.</summary>
[KafkaRequest<UnregisterBrokerResponse>(64, "0", Flexible = "0+")]
internal sealed partial record UnregisterBrokerRequest(BrokerId BrokerId);

internal sealed partial record UnregisterBrokerResponse(ErrorCode ErrorCode, string? ErrorMessage = null, [First] int ThrottleTimeMs = 0);
