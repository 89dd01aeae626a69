namespace ActorBroker.Protocol.Kafka;

/// <summary>Returns the open AMQP connections of the responding broker. Only ActorBroker has this API.</summary>
/// <param name="VirtualHost">Null means all virtual hosts.</param>
[KafkaRequest<ListConnectionsResponse>(1055, "0", Flexible = "0+")]
internal sealed partial record ListConnectionsRequest(string? VirtualHost);

internal sealed partial record ListConnectionsResponse(
    ErrorCode ErrorCode, ListConnectionsResponse.Connection[] Connections, [First] int ThrottleTimeMs = 0)
{
    /// <param name="Name">The addresses of both ends, as in RabbitMQ: <c>10.0.0.7:40112 -> 10.0.0.1:5672</c>.</param>
    /// <param name="ClientName">The client's <c>connection_name</c>, or empty.</param>
    /// <param name="IsBlocked">True while the broker does not read from the connection.</param>
    public sealed record Connection(
        string Name, string User, string VirtualHost, string ClientName, string Mechanism, bool IsEncrypted, bool IsBlocked, int Channels,
        int HeartbeatSeconds, int FrameMax, long AgeMs);
}
