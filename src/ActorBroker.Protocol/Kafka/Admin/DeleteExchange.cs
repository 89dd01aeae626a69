namespace ActorBroker.Protocol.Kafka;

/// <summary>Deletes an exchange with its topics, if the exchange exists. Only ActorBroker has this API.</summary>
[KafkaRequest<DeleteExchangeResponse>(1005, "0", Flexible = "0+")]
internal sealed partial record DeleteExchangeRequest(string Exchange);

internal sealed partial record DeleteExchangeResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0);
