namespace ActorBroker.Protocol.Kafka;

/// <summary>Closes a connection of the responding broker. v0 closes only those of AMQP. Only ActorBroker has this API.</summary>
/// <param name="Name">The name from <see cref="ListConnectionsResponse"/>.</param>
/// <param name="Reason">The text that an AMQP client receives with the code 320.</param>
/// <param name="Protocol">A connection of another protocol counts as missing.</param>
[KafkaRequest<CloseConnectionResponse>(1056, "0-1", Flexible = "0+")]
internal sealed partial record CloseConnectionRequest(
    string Name, string Reason, [Versions("1+")] ClientProtocol Protocol = ClientProtocol.Amqp);

/// <param name="ErrorCode"><see cref="ErrorCode.ResourceNotFound"/> if this broker has no such connection.</param>
internal sealed partial record CloseConnectionResponse(ErrorCode ErrorCode, [First] int ThrottleTimeMs = 0);
