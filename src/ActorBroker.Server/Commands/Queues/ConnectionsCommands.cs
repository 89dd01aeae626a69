using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>connections list</c> and <c>close</c>.</summary>
internal static class ConnectionsCommands
{
    private static readonly string[] Columns = ["BROKER", "USER", "VHOST", "CHANNELS", "STATE", "AGE-SECONDS", "CLIENT", "NAME"];

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List the AMQP connections of all brokers");
        var host = command.Flag<string?>("--vhost", "Only the connections to this virtual host", "VHOST");
        return command.Runs(async (client, output, cancellation) =>
            output.Objects(Columns, (await new AdminClient(client).ListConnectionsAsync(host.Value, cancellation)).Select(each => new
            {
                each.Broker,
                each.User,
                Vhost = each.VirtualHost,
                each.Channels,
                State = each.IsBlocked ? "blocked" : "running",
                AgeSeconds = (long)each.Age.TotalSeconds,
                Client = each.ClientName,
                each.Name,
            })));
    }

    public static Command Close(CommandIo io)
    {
        var command = new ClusterVerb(io, "close", "Close an AMQP connection, which requeues its unacknowledged messages");
        var name = command.Argument<string>("NAME", "Its name in 'connections list'");
        var reason = command.Flag<string>("--reason", "The text for the client", "TEXT", otherwise: () => ConnectionAdmin.DefaultReason);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (!await new ConnectionAdmin(client).CloseAsync(name.Value, reason.Value, cancellation))
                throw new InvalidDataException($"Connection '{name.Value}' does not exist. See 'actorbroker connections list'.");
            output.Result(new { connection = name.Value, closed = true }, $"Closed connection '{name.Value}'.");
        });
    }
}
