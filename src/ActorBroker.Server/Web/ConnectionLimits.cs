using System.Net;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Security;
using ActorBroker.Journal.Files;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Server.Web;

/// <summary>Closes a connection if the broker needs its file handle, or if its address has more than <c>max.connections.per.ip</c>, as for
/// Kafka clients. Lists the other connections for operators.</summary>
internal sealed class ConnectionLimits(EmbeddedBroker broker)
{
    private readonly ConnectionCounts _open = new();

    public ConnectionDelegate Apply(ConnectionDelegate next) => async connection =>
    {
        var socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
        if (!FileHandles.OfProcess.AllowsConnection(socket.SafeHandle)) return;
        var host = AddressText.Of(((IPEndPoint)connection.RemoteEndPoint!).Address);
        _open.Add(host);
        try
        {
            if (_open.Of(host) <= MaxPerAddress()) await ServeAsync(connection, next);
        }
        finally
        {
            _open.Remove(host);
        }
    };

    /// <summary>Records the request's User-Agent as the client software of its connection.</summary>
    public static Task NoteSoftware(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Headers.UserAgent is [[_, ..] agent, ..]) context.Features.Get<ConnectionStatus>()?.Software = agent;
        return next(context);
    }

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var registry = broker.Host.Handlers.Connections;
        var http = broker.Host.Options.Http;
        var status = new ConnectionStatus(
            ClientProtocol.Http, http.Name, connection.RemoteEndPoint!, connection.LocalEndPoint!, TimeProvider.System)
        {
            IsEncrypted = http.Tls is not null,
            User = http.NeedsLogin ? null : KafkaPrincipal.Anonymous.Name,
        };
        connection.Features.Set(status);
        connection.Transport = new CountedPipe(connection.Transport, status);
        registry.Add(status, reason => connection.Abort(new ConnectionAbortedException(reason)));
        try
        {
            await next(connection);
        }
        finally
        {
            registry.Remove(status);
        }
    }

    /// <summary>Reads the limit for each connection, because it can change while the broker runs.</summary>
    private long MaxPerAddress() =>
        BrokerConfigs.MaxConnectionsPerIp.Of(broker.Host.Metadata.Current, broker.Host.Options.Id, broker.Host.Options.Settings);
}
