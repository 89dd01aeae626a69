namespace ActorBroker.Protocol.Kafka;

/// <summary>Closes an AMQP connection of the responding broker with the code 320. Only ActorBroker has this API.</summary>
/// <param name="Name">The name from <see cref="ListConnectionsResponse"/>.</param>
/// <param name="Reason">The text that the client receives.</param>
[KafkaRequest<CloseConnectionResponse>(1056, "0", Flexible = "0+")]
internal sealed partial record CloseConnectionRequest(string Name, string Reason);

/// <param name="ErrorCode"><see cref="ErrorCode.ResourceNotFound"/> if this broker has no such connection.</param>
internal sealed partial record CloseConnectionResponse(ErrorCode ErrorCode, [First] int ThrottleTimeMs = 0);
