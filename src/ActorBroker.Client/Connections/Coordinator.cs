using System.Runtime.CompilerServices;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Connections;

/// <summary>Finds the coordinator of a group or of a transactional id, and sends requests to it. Any thread may use it.</summary>
internal class Coordinator(KafkaClient client, CoordinatorType type, string key)
{
    /// <summary>The address is boxed, so that the heartbeat loop can clear it while a commit reads it.</summary>
    private volatile StrongBox<HostAndPort>? _address;
    private bool _hasSearched;

    public KafkaClient Client { get; } = client;

    /// <summary>The broker that was found last.</summary>
    public BrokerId Broker { get; private set; } = BrokerId.None;

    /// <exception cref="KafkaException">There is no coordinator at the moment.</exception>
    public async Task<BrokerConnection> ConnectAsync(CancellationToken cancellation)
    {
        var address = _address ??= new(await FindAsync(cancellation));
        try
        {
            return await Client.ConnectionAsync(address.Value, Purpose.Coordinator, cancellation);
        }
        catch (IOException)
        {
            Forget();
            throw;
        }
    }

    /// <summary>Clears the address, so that the next request looks up the coordinator again.</summary>
    public void Forget() => _address = null;

    /// <summary>Sends a request to the coordinator, and retries while there is none or it is loading.</summary>
    /// <param name="errorOf">Returns the error code of the response.</param>
    /// <exception cref="KafkaException">The coordinator returned an error that can't be retried.</exception>
    public Task<TResponse> SendAsync<TRequest, TResponse>(
        IRequest<TRequest, TResponse> request, Func<TResponse, ErrorCode> errorOf, CancellationToken cancellation,
        short maxVersion = short.MaxValue)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse> =>
        Retry.RunAsync(Client.Options, async token =>
        {
            var connection = await ConnectAsync(token);
            var response = await connection.SendAsync(request, token, maxVersion);
            var error = errorOf(response);
            if (error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable) Forget();
            KafkaException.ThrowIfError(error);
            return response;
        }, cancellation);

    private async Task<HostAndPort> FindAsync(CancellationToken cancellation)
    {
        // A broker that is partitioned from its cluster would keep returning no coordinator or an old one. Such a broker closes the
        // connection on a metadata request, which moves the client to another broker.
        if (_hasSearched) await Client.RefreshAsync([], cancellation);
        _hasSearched = true;
        var connection = await Client.AnyAsync(cancellation);
        var response = await connection.SendAsync(new FindCoordinatorRequest(type, [key]), cancellation);
        var found = response.Coordinators[0];
        KafkaException.ThrowIfError(found.ErrorCode, found.ErrorMessage);
        Broker = found.NodeId;
        return new(found.Host, found.Port);
    }
}
