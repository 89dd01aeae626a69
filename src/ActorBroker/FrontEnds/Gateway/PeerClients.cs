using System.Net.Sockets;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Configuration;
using ActorBroker.InProcess;
using ActorBroker.Journal.Files;
using ActorBroker.Messages.Wire;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>
/// Creates the clients through which the gateway acts on behalf of peers. Each request is therefore subject to the same checks, quotas and
/// audit logging as a Kafka client with the peer's user and host.
/// </summary>
/// <remarks>
/// A client connects to this broker within the process. It connects to other brokers with this broker's permissions, and drops these
/// permissions with <see cref="ActForUserRequest"/> before its first request.
/// </remarks>
/// <param name="gateway">Returns the <see cref="InProcess.InProcessGateway"/>, which starts before the listeners.</param>
internal sealed class PeerClients(BrokerOptions options, Func<IActorRef> gateway)
{
    /// <summary>A consumer prefetches this many bytes of records.</summary>
    private const int FetchBytes = 1 << 20;

    private readonly Lazy<ClientOptions> _ofBroker = new(
        () => new(LocalClients.SettingsOf(options, options.InterBroker.User, isBroker: true)), LazyThreadSafetyMode.PublicationOnly);

    public static ConsumerOptions Consuming { get; } = new()
    {
        FetchMaxBytes = FetchBytes,
        MaxPartitionFetchBytes = FetchBytes,
        MaxBufferedBytes = FetchBytes,
        MaxDecompressedBytes = 2 * Frames.MaxBytes, // Each fetch and subscription keeps a decompressed batch in the broker's memory.
        AutoCommitInterval = TimeSpan.FromSeconds(1),
    };

    /// <param name="user">The peer's user, or null if the peer is anonymous.</param>
    /// <param name="host">The peer's address without the port.</param>
    /// <param name="throttled">Is called with each pause that the quotas of this broker impose.</param>
    /// <returns>A source of clients, each with connections of its own.</returns>
    public Func<KafkaClient> For(string? user, string host, string clientId, Action<TimeSpan> throttled) => () => new(_ofBroker.Value with
    {
        BootstrapServers = [InProcessConnector.Address],
        Connect = new InProcessConnector(gateway(), Within(FileHandles.OfProcess, _ofBroker.Value.Connect), user, host)
        {
            Throttled = throttled,
        }.ConnectAsync,
        ActsFor = new(user, host),
        ClientId = clientId,
    });

    /// <summary>Limits outgoing connections, because one peer can cause hundreds to other brokers. Like accepted connections, they must
    /// leave enough handles for the logs and for .NET.</summary>
    public static Connect Within(FileHandles handles, Connect connect) => async (address, cancellation) =>
    {
        using (var next = new Socket(SocketType.Stream, ProtocolType.Tcp))
            if (!handles.AllowsConnection(next.SafeHandle)) throw new IOException("The broker has too many connections (ulimit -n).");
        return await connect(address, cancellation).ConfigureAwait(false);
    };
}
