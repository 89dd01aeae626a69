using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists and closes the connections of all brokers.</summary>
internal sealed class ConnectionAdmin(KafkaClient client)
{
    public const string DefaultReason = "Closed by an administrator";

    public static ConnectionInfo InfoOf(BrokerId broker, ListConnectionsResponse.Connection connection) => new(
        connection.Name, broker.Value, connection.User, connection.VirtualHost, connection.ClientName, connection.Channels,
        connection.IsBlocked, TimeSpan.FromMilliseconds(connection.AgeMs));

    /// <summary>Lists the connections of any protocol, on the brokers that are available.</summary>
    /// <param name="host">The virtual host, or null for all connections.</param>
    public Task<PartialResult<ListConnectionsResponse.Connection>> ListAvailableAsync(
        ClientProtocol protocol, string? host, CancellationToken cancellation) =>
        EveryBroker.AskAsync(client, new ListConnectionsRequest(host, protocol), response =>
        {
            KafkaException.ThrowIfError(response.ErrorCode, "Listing connections requires the Describe permission on the cluster.");
            return response.Connections.AsEnumerable();
        }, cancellation);

    /// <summary>Closes a connection of any protocol.</summary>
    /// <returns>The name as an item of the broker that has closed the connection, or no item if no available broker has it.</returns>
    public Task<PartialResult<string>> CloseAnyAsync(string name, string reason, CancellationToken cancellation) =>
        EveryBroker.AskAsync(client, new CloseConnectionRequest(name, reason, ClientProtocol.Any), IEnumerable<string> (response) =>
        {
            if (response.ErrorCode is ErrorCode.ResourceNotFound) return [];
            KafkaException.ThrowIfError(response.ErrorCode, "Closing a connection requires the Alter permission on the cluster.");
            return [name];
        }, cancellation);

    /// <summary>Lists the AMQP connections. All brokers must respond.</summary>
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

    /// <summary>Closes an AMQP connection.</summary>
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
