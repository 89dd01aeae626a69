namespace ActorBroker.Protocol.Kafka;

/// <summary>Publishes one message as an AMQP client does. The response is its confirm. Only ActorBroker has this API.</summary>
/// <param name="Exchange">Empty for the default exchange.</param>
/// <param name="Properties">A JSON object in UTF-8 with the property names of RabbitMQ's HTTP API, or null for none.</param>
[KafkaRequest<PublishMessageResponse>(1053, "0", Flexible = "0+")]
internal sealed partial record PublishMessageRequest(
    string VirtualHost, string Exchange, string RoutingKey, byte[]? Properties, byte[] Body);

/// <param name="IsRouted">False if no queue or topic is bound for the message.</param>
internal sealed partial record PublishMessageResponse(
    ErrorCode ErrorCode, string? ErrorMessage, bool IsRouted, [First] int ThrottleTimeMs = 0);
