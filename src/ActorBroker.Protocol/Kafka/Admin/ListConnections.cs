namespace ActorBroker.Protocol.Kafka;

/// <summary>The protocol of a client's connection.</summary>
internal enum ClientProtocol : sbyte
{
    /// <summary>Only filters have this value.</summary>
    Any = 0,
    Kafka = 1,
    Amqp = 2,
    Akka = 3,
    Http = 4,
}

/// <summary>Returns the open connections of the responding broker. v0 has only those of AMQP. Only ActorBroker has this API.</summary>
/// <param name="VirtualHost">Null means all connections, including those without a virtual host.</param>
[KafkaRequest<ListConnectionsResponse>(1055, "0-1", Flexible = "0+")]
internal sealed partial record ListConnectionsRequest(string? VirtualHost, [Versions("1+")] ClientProtocol Protocol = ClientProtocol.Amqp);

internal sealed partial record ListConnectionsResponse(
    ErrorCode ErrorCode, ListConnectionsResponse.Connection[] Connections, [First] int ThrottleTimeMs = 0)
{
    /// <summary>The virtual host, the mechanism and the fields up to <paramref name="FrameMax"/> are set only for AMQP.</summary>
    /// <param name="Name">The addresses of both ends, as in RabbitMQ: <c>10.0.0.7:40112 -> 10.0.0.1:5672</c>.</param>
    /// <param name="User">Empty until the client has authenticated.</param>
    /// <param name="ClientName">The client id, AMQP's <c>connection_name</c> or the name of an actor system. It may be empty.</param>
    /// <param name="IsBlocked">True while the broker does not read from the connection.</param>
    public sealed record Connection(
        string Name, string User, string VirtualHost, string ClientName, string Mechanism, bool IsEncrypted, bool IsBlocked, int Channels,
        int HeartbeatSeconds, int FrameMax, long AgeMs)
    {
        [Versions("1+")] public ClientProtocol Protocol { get; init; } = ClientProtocol.Amqp;

        [Versions("1+")] public string? Listener { get; init; }

        /// <summary>The name and version of the client's library, or null if the client has not sent them.</summary>
        [Versions("1+")] public string? Software { get; init; }

        /// <summary>True if the client is known to be another broker.</summary>
        [Versions("1+")] public bool IsBroker { get; init; }

        /// <summary>True while a quota makes the client wait.</summary>
        [Versions("1+")] public bool IsThrottled { get; init; }

        /// <summary>The total time for which quotas have made the client wait, or -1 if it is unknown.</summary>
        [Versions("1+")] public long ThrottledMs { get; init; } = -1;

        /// <summary>The rate since an earlier request for this list, or -1 if there was none in the last minute.</summary>
        [Versions("1+")] public long BytesInPerSecond { get; init; } = -1;

        /// <inheritdoc cref="BytesInPerSecond"/>
        [Versions("1+")] public long BytesOutPerSecond { get; init; } = -1;
    }
}
