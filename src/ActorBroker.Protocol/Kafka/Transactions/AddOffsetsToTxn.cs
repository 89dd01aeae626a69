namespace ActorBroker.Protocol.Kafka;

/// <summary>Adds a group's partition of <c>__consumer_offsets</c> to a transaction (KIP-98).</summary>
[KafkaRequest<AddOffsetsToTxnResponse>(25, "0-4", Flexible = "3+")]
internal sealed partial record AddOffsetsToTxnRequest(string TransactionalId, long ProducerId, short ProducerEpoch, string GroupId);

internal sealed partial record AddOffsetsToTxnResponse(ErrorCode ErrorCode, [First] int ThrottleTimeMs = 0);
