using System.Net;
using ActorBroker.Core.Configs;
using ActorBroker.Journal.Files;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Server.Web;

/// <summary>Closes a connection if the broker needs its file handle, or if its address has more than <c>max.connections.per.ip</c>, as for
/// Kafka clients.</summary>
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
            if (_open.Of(host) <= MaxPerAddress()) await next(connection);
        }
        finally
        {
            _open.Remove(host);
        }
    };

    /// <summary>Reads the limit for each connection, because it can change while the broker runs.</summary>
    private long MaxPerAddress() =>
        BrokerConfigs.MaxConnectionsPerIp.Of(broker.Host.Metadata.Current, broker.Host.Options.Id, broker.Host.Options.Settings);
}
