using System.Numerics;
using ActorBroker.Core.Configs;

namespace ActorBroker.Configuration;

/// <summary>Keeps the configs of connections in fields, because each connection or request reads them.</summary>
internal sealed record SocketOptions(BrokerSettings Settings)
{
    public int RequestMaxBytes { get; init; } = BrokerConfigs.SocketRequestMaxBytes.Of(Settings);

    /// <summary>The size of the send buffer. Null means the operating system's default, as for <see cref="ReceiveBufferBytes"/>.</summary>
    public int? SendBufferBytes { get; init; } = BrokerConfigs.SocketSendBufferBytes.Of(Settings) is > 0 and var n ? n : null;
    public int? ReceiveBufferBytes { get; init; } = BrokerConfigs.SocketReceiveBufferBytes.Of(Settings) is > 0 and var n ? n : null;
    public int Backlog { get; init; } = BrokerConfigs.SocketListenBacklogSize.Of(Settings);
    public TimeSpan MaxIdle { get; init; } = BrokerConfigs.ConnectionsMaxIdle.Of(Settings);
    public TimeSpan AuthenticationTimeout { get; init; } = BrokerConfigs.AuthenticationTimeout.Of(Settings);

    /// <summary>Limits the unanswered Produce requests of a connection. It is a power of two.</summary>
    public int PipelinedRequests { get; init; } =
        (int)BitOperations.RoundUpToPowerOf2((uint)BrokerConfigs.PipelinedMaxRequests.Of(Settings));

    /// <summary>Limits the bytes of a connection's unanswered Produce requests. A single request may be larger.</summary>
    public int PipelinedBytes { get; init; } = BrokerConfigs.PipelinedMaxRequestBytes.Of(Settings);
}
