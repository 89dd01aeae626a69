using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Schemas;

/// <summary>Sends registry requests over Kafka connections, to whichever broker has a registry.</summary>
internal sealed class KafkaTunnel(KafkaClient client) : IRegistryTransport
{
    /// <summary>The connection that served the last request, or null. It is only a hint, so races are harmless.</summary>
    private BrokerConnection? _last;

    public async Task<(int Status, byte[] Body)> SendAsync(string method, string target, byte[] body, CancellationToken cancellation)
    {
        var request = new SchemaRegistryRequest(method, target, body);
        var last = _last;
        IEnumerable<HostAndPort> brokers = (last is null ? await client.RefreshAsync([], cancellation) : client.Metadata).Brokers;
        Exception? failure = null;
        var hasNoRegistry = false;
        foreach (var address in brokers.OrderBy(address => address != last?.Address).ToList())
        {
            BrokerConnection? connection = null;
            try
            {
                connection = await client.ConnectionAsync(address, Purpose.General, cancellation);
                var response = await connection.SendAsync(request, cancellation);
                if (response.Status != RegistryErrorException.NoRegistry)
                {
                    _last = connection;
                    return (response.Status, response.Body);
                }
                hasNoRegistry = true;
            }
            catch (KafkaException e) when (e.Code is ErrorCode.UnsupportedVersion)
            {
                hasNoRegistry = true; // Kafka and older versions of ActorBroker lack the API.
            }
            // A deletion that was sent may have taken effect, and repeating it could delete one more version.
            catch (Exception e) when (e is IOException or TimeoutException or KafkaException && (connection is null || method != "DELETE"))
            {
                failure = e;
            }
        }
        _last = null;
        if (failure is not null && (last is not null || !hasNoRegistry))
            throw new IOException($"The schema registry is unavailable: {failure.Message}", failure);
        throw new RegistryErrorException(
            RegistryErrorException.NoRegistry, RegistryErrorException.NoRegistry,
            "No reachable broker has a schema registry. Start one with 'actorbroker serve --schema-registry 8081', or use "
            + "--schema-registry URL for an external registry.");
    }
}
