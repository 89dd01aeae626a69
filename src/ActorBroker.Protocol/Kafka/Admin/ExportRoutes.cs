namespace ActorBroker.Protocol.Kafka;

/// <summary>Reads the definitions of all queues, exchanges, bindings and policies, for the mirror of another cluster. Only ActorBroker has
/// this API.</summary>
[KafkaRequest<ExportRoutesResponse>(1068, "0", Flexible = "0+")]
internal sealed partial record ExportRoutesRequest;

/// <param name="Events">The metadata events that create the definitions, in the format of the controller's journal.</param>
internal sealed partial record ExportRoutesResponse(ErrorCode ErrorCode, ReadOnlyMemory<byte> Events, [First] int ThrottleTimeMs = 0);
