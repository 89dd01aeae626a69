namespace ActorBroker.Protocol.Kafka;

/// <summary>Commits or aborts a transaction. From v5 on, the producer gets a new epoch with each transaction (KIP-890).</summary>
/// <param name="Committed">False aborts the transaction.</param>
[KafkaRequest<EndTxnResponse>(26, "0-5", Flexible = "3+")]
internal sealed partial record EndTxnRequest(string TransactionalId, long ProducerId, short ProducerEpoch, bool Committed);

/// <summary>From v5 on, the response has the producer's next id and epoch. Both are -1 after an error.</summary>
internal sealed partial record EndTxnResponse(
    ErrorCode ErrorCode,
    [Versions("5+")] long ProducerId = -1,
    [Versions("5+")] short ProducerEpoch = -1,
    [First] int ThrottleTimeMs = 0);
