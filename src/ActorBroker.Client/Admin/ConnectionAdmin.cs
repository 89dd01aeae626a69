using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists and closes the AMQP connections of all brokers.</summary>
internal sealed class ConnectionAdmin(KafkaClient client)
{
    public const string DefaultReason = "Closed by an administrator";

    public static ConnectionInfo InfoOf(BrokerId broker, ListConnectionsResponse.Connection connection) => new(
        connection.Name, broker.Value, connection.User, connection.VirtualHost, connection.ClientName, connection.Channels,
        connection.IsBlocked, TimeSpan.FromMilliseconds(connection.AgeMs));

    /// <param name="host">The virtual host, or null for all.</param>
    /// <returns>The connections, ordered by name.</returns>
    public Task<List<(BrokerId Broker, ListConnectionsResponse.Connection Connection)>> ListAsync(
        string? host, CancellationToken cancellation) => Retry.RunAsync(client.Options, async token =>
    {
        List<(BrokerId Broker, ListConnectionsResponse.Connection Connection)> all = [];
        foreach (var broker in (await client.RefreshAsync([], token)).Response.Brokers)
        {
            var connection = await client.BrokerAsync(broker.NodeId, Purpose.General, token);
            var response = await connection.SendAsync(new ListConnectionsRequest(host), token);
            KafkaException.ThrowIfError(response.ErrorCode);
            all.AddRange(response.Connections.Select(each => (broker.NodeId, each)));
        }
        return all.OrderBy(each => each.Connection.Name, StringComparer.Ordinal).ToList();
    }, cancellation);

    /// <returns>False if no broker has the connection.</returns>
    public Task<bool> CloseAsync(string name, string reason, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            foreach (var broker in (await client.RefreshAsync([], token)).Response.Brokers)
            {
                var connection = await client.BrokerAsync(broker.NodeId, Purpose.General, token);
                var response = await connection.SendAsync(new CloseConnectionRequest(name, reason), token);
                if (response.ErrorCode is ErrorCode.ResourceNotFound) continue;
                KafkaException.ThrowIfError(response.ErrorCode);
                return true;
            }
            return false;
        }, cancellation);
}
