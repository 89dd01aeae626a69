using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>queues publish</c>, <c>peek</c> and <c>move</c>.</summary>
internal static class MessageCommands
{
    private static readonly string[] Columns = ["TIME", "EXCHANGE", "ROUTING-KEY", "REDELIVERED", "PROPERTIES", "PAYLOAD"];

    public static Command Publish(CommandIo io)
    {
        var command = new ClusterVerb(io, "publish", "Publish one message to an exchange, and wait until its queues have stored it");
        var key = command.Argument<string>("ROUTING_KEY", "The routing key; for the default exchange, this is the queue name");
        var exchange = command.Flag<string?>("--exchange", "The exchange; default: the default exchange", "EXCHANGE");
        var host = QueuesCommands.HostFlag(command);
        var payload = command.Flag<string?>("--payload", "The body; default: all of standard input", "TEXT");
        var property = command.Flag<string[]>("--property", "A property such as content_type=text/plain; may be repeated", "KEY=VALUE");
        var header = command.Flag<string[]>("--header", "A header with a string value; may be repeated", "KEY=VALUE");
        return command.Runs(async (client, output, cancellation) =>
        {
            using var body = new MemoryStream();
            if (payload.Value is { } text) body.Write(Encoding.UTF8.GetBytes(text));
            else await io.In.CopyToAsync(body, cancellation);
            var routed = await new AdminClient(client).PublishAsync(
                exchange.Value ?? "", key.Value, body.ToArray(), PropertiesOf(property, header), host.Value, cancellation);
            if (!routed) throw new InvalidDataException($"No queue is bound for routing key '{key.Value}'; the message was discarded.");
            output.Result(new { routed }, "Published 1 message.");
        });
    }

    public static Command Peek(CommandIo io)
    {
        var command = new ClusterVerb(io, "peek", "Show the first ready messages in a queue without removing them");
        var queue = Names.One(command, "QUEUE", "The queue name");
        var host = QueuesCommands.HostFlag(command);
        var count = command.Flag<int>("--max-messages", "Maximum number of messages to show", otherwise: () => 10);
        return command.Runs(async (client, output, cancellation) =>
        {
            var messages = await new QueueAdmin(client).PeekAsync(host.Value, queue.Required, count.Value, cancellation);
            if (output.IsJson)
                output.Json(messages.Select(each => new
                {
                    each.Timestamp,
                    each.Exchange,
                    each.RoutingKey,
                    Redelivered = each.IsRedelivered,
                    each.Properties,
                    Payload = TextOf(each.Body),
                    PayloadEncoding = Utf8.IsValid(each.Body) ? "string" : "base64",
                }));
            else
                output.Table(Columns, messages.Select(object?[] (each) =>
                [
                    each.Timestamp.UtcDateTime.ToString("s") + "Z", each.Exchange, each.RoutingKey, each.IsRedelivered,
                    each.Properties.ToJsonString(), (Utf8.IsValid(each.Body) ? "" : "base64:") + TextOf(each.Body),
                ]));
        });

        static string TextOf(byte[] body) => Utf8.IsValid(body) ? Encoding.UTF8.GetString(body) : Convert.ToBase64String(body);
    }

    public static Command Move(CommandIo io)
    {
        var command = new ClusterVerb(io, "move", "Move ready messages from one queue to another; a failover may cause duplicates");
        var source = command.Argument<string>("FROM", "The source queue");
        var target = command.Argument<string>("TO", "The destination queue, which must exist in the same virtual host");
        var host = QueuesCommands.HostFlag(command);
        var count = command.Flag<long?>("--max-messages", "Maximum number of messages to move; default: all that are currently ready");
        return command.Runs(async (client, output, cancellation) =>
        {
            var moved = await new QueueAdmin(client).MoveAsync(host.Value, source.Value, target.Value, count.Value, cancellation);
            output.Result(new { moved }, $"Moved {Plural.Of(moved, "message")} from queue '{source.Value}' to queue '{target.Value}'.");
        });
    }

    private static JsonObject PropertiesOf(Flag<string[]> property, Flag<string[]> header)
    {
        JsonObject properties = [];
        foreach (var (key, value) in KeyValues.Of(property))
            properties[key] = key is "delivery_mode" or "priority" or "timestamp" ? DeclaredArguments.ValueOf(key, value) : value;
        JsonObject headers = [];
        foreach (var (key, value) in KeyValues.Of(header)) headers[key] = value;
        if (headers.Count > 0) properties["headers"] = headers;
        return properties;
    }
}
