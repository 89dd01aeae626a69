using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The verbs of <c>queues</c> that concern whole queues. <see cref="MessageCommands"/> has those for messages.</summary>
internal static class QueuesCommands
{
    private static readonly string[] Columns =
    [
        "QUEUE", "VHOST", "KIND", "BROKER", "READY", "UNACKED", "CONSUMERS", "PUBLISH-RATE", "DELIVER-RATE", "ACK-RATE", "OLDEST-SECONDS",
    ];

    public static Flag<string> HostFlag(Verb command) =>
        command.Flag<string>("--vhost", "The virtual host", "VHOST", otherwise: () => QueueAdmin.DefaultHost);

    public static Command Declare(CommandIo io)
    {
        var command = new ClusterVerb(io, "declare", "Create a queue, or check that an equivalent one exists");
        var queue = Names.One(command, "QUEUE", "The queue name");
        var host = HostFlag(command);
        var argument = command.Flag<string[]>("--argument", "An argument such as x-message-ttl=60000; may be repeated", "KEY=VALUE");
        var transient = command.Switch("--transient", "Keep the queue in memory on one broker instead of replicating it on disk");
        var autoDelete = command.Switch("--auto-delete", "Delete the queue when its last consumer leaves");
        return command.Runs(async (client, output, cancellation) =>
        {
            JsonObject arguments = [];
            foreach (var (key, value) in KeyValues.Of(argument)) arguments[key] = DeclaredArguments.ValueOf(key, value);
            var options = new QueueOptions { IsDurable = !transient.Value, AutoDelete = autoDelete.Value, Arguments = arguments };
            var name = queue.Required;
            var created = await new AdminClient(client).DeclareQueueAsync(name, options, host.Value, cancellation);
            output.Result(
                new { queue = name, vhost = host.Value, created },
                created ? $"Created queue '{name}'." : $"Queue '{name}' already exists.");
        });
    }

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List queues with their length, consumer count, message rates and oldest message age");
        var host = command.Flag<string?>("--vhost", "Filter by virtual host", "VHOST");
        return command.Runs(async (client, output, cancellation) =>
        {
            var queues = await new QueueAdmin(client).ListAsync(host.Value, name: null, cancellation);
            if (queues.Count(queue => queue.Statistics is null) is > 0 and var unknown)
                io.Warn(
                    $"Statistics are missing for {Plural.Of(unknown, "loading or unavailable queue")}. See 'actorbroker cluster status'.");
            output.Objects(Columns, queues.Select(RowOf));
        });
    }

    public static Command Describe(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Show a queue's arguments, statistics and bindings");
        var name = Names.One(command, "QUEUE", "The queue name");
        var host = HostFlag(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var queue = await new QueueAdmin(client).DescribeAsync(host.Value, name.Required, cancellation);
            var bindings = (await Management.RouteView.ReadAsync(client, cancellation)).Bindings(host.Value)
                .Where(binding => binding.Source.Length > 0 && binding.Destination == Amqp.Topology.Resource.Queue(queue.Name))
                .Select(binding => new { Exchange = binding.Source, RoutingKey = binding.Key, binding.Arguments }).ToList();
            if (output.IsJson)
            {
                output.Json(new { summary = RowOf(queue), queue.ResourceName, queue.AutoDelete, queue.Arguments, queue.Policy, bindings });
                return;
            }
            output.Objects(Columns, [RowOf(queue)]);
            output.Line("");
            output.Fields(
                "", ("AutoDelete", queue.AutoDelete), ("Arguments", queue.Arguments.ToJsonString()), ("Policy", queue.Policy),
                ("NameInAcls", queue.ResourceName));
            if (bindings.Count == 0) return;
            output.Line("");
            output.Table(
                ["EXCHANGE", "ROUTING-KEY", "ARGUMENTS"],
                bindings.Select(object?[] (binding) => [binding.Exchange, binding.RoutingKey, binding.Arguments.ToJsonString()]));
        });
    }

    public static Command Purge(CommandIo io)
    {
        var command = new ClusterVerb(io, "purge", "Discard all ready messages in a queue");
        var queue = Names.One(command, "QUEUE", "The queue name");
        var host = HostFlag(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var purged = await new AdminClient(client).PurgeQueueAsync(queue.Required, host.Value, cancellation);
            output.Result(new { queue = queue.Required, purged }, $"Purged {Plural.Of(purged, "message")} from queue '{queue.Required}'.");
        });
    }

    public static Command Delete(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete", "Delete a queue along with its messages and bindings");
        var queue = Names.One(command, "QUEUE", "The queue name");
        var host = HostFlag(command);
        var ifUnused = command.Switch("--if-unused", "Fail if the queue has consumers");
        var ifEmpty = command.Switch("--if-empty", "Fail if the queue has ready messages");
        return command.Runs(async (client, output, cancellation) =>
        {
            var name = queue.Required;
            var change = new TopologyChange(
                TopologyOperation.DeleteQueue, host.Value, name, IfUnused: ifUnused.Value, IfEmpty: ifEmpty.Value);
            var result = await new QueueAdmin(client).AlterAsync(change, cancellation);
            if (!result.IsChanged) throw QueueAdmin.NotFound(host.Value, name);
            output.Result(
                new { queue = name, deleted = true, result.Messages },
                $"Deleted queue '{name}' with {Plural.Of(result.Messages, "ready message")}.");
        });
    }

    private static Row RowOf(QueueInfo queue)
    {
        var statistics = queue.Statistics;
        return new(
            queue.Name, queue.VirtualHost, queue.IsDurable ? "durable" : queue.IsExclusive ? "exclusive" : "temporary", queue.Broker,
            statistics?.Ready, statistics?.Unacknowledged, statistics?.Consumers, Round(statistics?.Published.Rate),
            Round(statistics?.Delivered.Rate), Round(statistics?.Acknowledged.Rate), (long?)statistics?.HeadAge?.TotalSeconds);

        static double? Round(double? rate) => rate is { } known ? Math.Round(known, 1) : null;
    }

    private sealed record Row(
        string Queue, string Vhost, string Kind, int? Broker, long? Ready, long? Unacked, int? Consumers, double? PublishRate,
        double? DeliverRate, double? AckRate, long? OldestSeconds);
}
