using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>connections list</c> and <c>close</c>.</summary>
internal static class ConnectionsCommands
{
    private static readonly string[] Columns =
    [
        "BROKER", "PROTOCOL", "USER", "VHOST", "CHANNELS", "STATE", "AGE-SECONDS", "IN-BYTES/S", "OUT-BYTES/S", "THROTTLED-MS", "CLIENT",
        "SOFTWARE", "NAME",
    ];

    private static readonly Dictionary<string, ClientProtocol> Protocols = new(StringComparer.OrdinalIgnoreCase)
    {
        ["kafka"] = ClientProtocol.Kafka,
        ["amqp"] = ClientProtocol.Amqp,
        ["akka"] = ClientProtocol.Akka,
        ["http"] = ClientProtocol.Http,
    };

    /// <summary>A broker measures rates between two requests that are at least a second apart.</summary>
    private static readonly TimeSpan RateWindow = TimeSpan.FromMilliseconds(1100);

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list",
            "List connections to all brokers, with their user, client software, throughput and throttling");
        var protocol = command.Flag<string?>("--protocol", "Filter by protocol: kafka, amqp, akka or http", "PROTOCOL");
        var user = command.Flag<string?>("--user", "Filter by user", "USER");
        var host = command.Flag<string?>("--vhost", "Filter by AMQP virtual host", "VHOST");
        return command.Runs(async (client, output, cancellation) =>
        {
            var wanted = ProtocolOf(protocol);
            var admin = new ConnectionAdmin(client);
            var listed = await admin.ListAvailableAsync(wanted, host.Value, cancellation);
            if (listed.Items.Exists(each => IsSelected(each.Value) && NeedsSecondSample(each.Value)))
            {
                await Task.Delay(RateWindow, io.Time, cancellation);
                listed = await admin.ListAvailableAsync(wanted, host.Value, cancellation);
            }
            foreach (var (broker, reason) in listed.Unavailable) io.Warn($"Could not retrieve connections from broker {broker}: {reason}.");
            var rows = listed.Items.Where(each => IsSelected(each.Value)).Select(each => RowOf(each.Broker, each.Value))
                .OrderBy(row => row.Name, StringComparer.Ordinal);
            if (output.IsJson) output.Json(rows);
            else output.Table(Columns, rows.Select(CellsOf));
        });

        bool IsSelected(ListConnectionsResponse.Connection connection) =>
            user.Value is not { } name || name == connection.User || name == $"User:{connection.User}";
    }

    public static Command Close(CommandIo io)
    {
        var command = new ClusterVerb(io, "close", "Close a connection; most clients reconnect, and unacknowledged messages are requeued");
        var name = command.Argument<string>("NAME", "The connection name, as shown by 'connections list'");
        var reason = command.Flag<string>(
            "--reason", "The reason to report to an AMQP client", "TEXT", otherwise: () => ConnectionAdmin.DefaultReason);
        return command.Runs(async (client, output, cancellation) =>
        {
            var closed = await new ConnectionAdmin(client).CloseAnyAsync(name.Value, reason.Value, cancellation);
            if (closed.Items.Count == 0)
            {
                foreach (var (broker, why) in closed.Unavailable) io.Warn($"Could not search broker {broker}: {why}.");
                throw new InvalidDataException($"Connection '{name.Value}' was not found. See 'actorbroker connections list'.");
            }
            output.Result(new { connection = name.Value, closed = true }, $"Closed connection '{name.Value}'.");
        });
    }

    private static ClientProtocol ProtocolOf(Flag<string?> flag) =>
        flag.Value is not { } text ? ClientProtocol.Any
        : Protocols.TryGetValue(text, out var protocol) ? protocol
        : throw new UsageException($"{flag.Name}: unknown protocol '{text}'. Expected one of {string.Join(", ", Protocols.Keys)}");

    /// <summary>A new connection, such as this command's own, is not worth the wait.</summary>
    private static bool NeedsSecondSample(ListConnectionsResponse.Connection connection) =>
        connection.AgeMs > RateWindow.TotalMilliseconds
        && (connection.BytesInPerSecond < 0 || connection.BytesOutPerSecond < 0);

    private static Row RowOf(BrokerId broker, ListConnectionsResponse.Connection connection)
    {
        var isAmqp = connection.Protocol is ClientProtocol.Amqp;
        return new(
            connection.Name, broker.Value, Protocols.FirstOrDefault(each => each.Value == connection.Protocol).Key, connection.Listener,
            Known(connection.User), Known(connection.ClientName), connection.Software, isAmqp ? connection.VirtualHost : null,
            isAmqp ? connection.Channels : null, connection.IsThrottled ? "throttled" : connection.IsBlocked ? "blocked" : "running",
            connection.AgeMs / 1000, Known(connection.BytesInPerSecond), Known(connection.BytesOutPerSecond), Known(connection.ThrottledMs),
            connection.IsBroker);
    }

    private static object?[] CellsOf(Row row) =>
    [
        row.Broker, row.Protocol, row.User, row.Vhost, row.Channels, row.State, row.AgeSeconds, row.BytesInPerSecond, row.BytesOutPerSecond,
        row.ThrottledMs, row.Client, row.Software, row.Name,
    ];

    private static string? Known(string text) => text.Length > 0 ? text : null;

    private static long? Known(long number) => number >= 0 ? number : null;

    private sealed record Row(
        string Name, int Broker, string? Protocol, string? Listener, string? User, string? Client, string? Software, string? Vhost,
        int? Channels, string State, long AgeSeconds, long? BytesInPerSecond, long? BytesOutPerSecond, long? ThrottledMs, bool IsBroker);
}
