namespace ActorBroker.Protocol.Kafka;

/// <summary>Sends one request to the schema registry's REST API, as the user of this connection. The commands and the dashboard therefore
/// need no second address or credentials. Only ActorBroker has this API.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Target">The URL-encoded path and query, such as <c>/subjects?deleted=true</c>.</param>
/// <param name="Body">JSON in UTF-8, or empty.</param>
[KafkaRequest<SchemaRegistryResponse>(1080, "0", Flexible = "0+")]
internal sealed partial record SchemaRegistryRequest(string Method, string Target, byte[] Body);

/// <param name="Status">The HTTP status. It is 501 if this broker has no registry.</param>
/// <param name="Body">The HTTP body. After an error, it is a JSON object with <c>error_code</c> and <c>message</c>.</param>
internal sealed partial record SchemaRegistryResponse(short Status, byte[] Body, [First] int ThrottleTimeMs = 0);
