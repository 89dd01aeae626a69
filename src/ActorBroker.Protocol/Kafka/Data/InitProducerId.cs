namespace ActorBroker.Protocol.Kafka;

/// <summary>Asks for a producer id and epoch (KIP-98, KIP-360). Version 6, for two-phase commit (KIP-939), is not supported.</summary>
/// <param name="TransactionalId">The id is null if the producer is idempotent, but not transactional.</param>
[KafkaRequest<InitProducerIdResponse>(22, "0-5", Flexible = "2+")]
internal sealed partial record InitProducerIdRequest(
    string? TransactionalId,
    int TransactionTimeoutMs,
    [Versions("3+")] long ProducerId = -1,
    [Versions("3+")] short ProducerEpoch = -1);

internal sealed partial record InitProducerIdResponse(
    ErrorCode ErrorCode, long ProducerId, short ProducerEpoch, [First] int ThrottleTimeMs = 0);
