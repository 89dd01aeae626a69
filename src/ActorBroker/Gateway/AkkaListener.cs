using System.Net;
using System.Net.Sockets;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Sockets;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Gateway;

/// <summary>The port for Akka.Remote.</summary>
internal sealed class AkkaListener(ListenerOptions listener, IPEndPoint address, BrokerOptions options, BrokerEnvironment environment)
    : IClientListener
{
    private readonly PortListener _port = new(
        listener.Name, address, options.Sockets, environment.ClientTime, environment.Logging.CreateLogger<AkkaListener>());

    public IPEndPoint Address => _port.Address;

    public int ConnectionCount => 0;

    public void Start() => _port.Start(socket =>
    {
        _ = ServeAsync(socket);
        return true;
    });

    public ValueTask DisposeAsync() => _port.DisposeAsync();

    private async Task ServeAsync(Socket socket)
    {
        using var limit = new CancellationTokenSource(options.Sockets.AuthenticationTimeout, environment.ClientTime);
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        var size = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(size, limit.Token).ConfigureAwait(false);
        await StrayKafkaClient.AnswerAsync(stream, size, limit.Token).ConfigureAwait(false);
    }
}
