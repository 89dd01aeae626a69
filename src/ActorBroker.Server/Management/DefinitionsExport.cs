using System.Text.Json.Nodes;
using ActorBroker.Amqp.Topology;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Management;

/// <summary>Writes queues, exchanges, bindings and policies in the format of RabbitMQ's <c>definitions.json</c>.</summary>
internal static class DefinitionsExport
{
    /// <summary>The release of RabbitMQ whose formats the management API has. Tools choose their requests by it.</summary>
    public const string RabbitVersion = "4.2.0";

    public const string QueueType = "x-queue-type";

    public static string ProductVersion => typeof(DefinitionsExport).Assembly.GetName().Version!.ToString(3);

    /// <param name="host">A virtual host, or null for all. As in RabbitMQ, the definitions of one host don't name it.</param>
    public static async Task<JsonObject> ReadAsync(KafkaClient client, string? host, CancellationToken cancellation)
    {
        var routes = await RouteView.ReadAsync(client, cancellation);
        var queues = (await new QueueAdmin(client).ListAsync(host, name: null, cancellation))
            .FindAll(queue => !queue.IsExclusive && !Declarations.IsReserved(queue.Name));
        var exported = queues.Select(queue => (queue.VirtualHost, queue.Name)).ToHashSet();
        var exchanges = routes.Exchanges(host).Where(exchange => exchange.Name.Length > 0 && !Declarations.IsReserved(exchange.Name));
        var bindings = routes.Bindings(host).Where(binding => binding.Source.Length > 0
            && (binding.Destination.Kind is TargetKind.Exchange || exported.Contains((binding.Host, binding.Destination.Label))));
        var definitions = new JsonObject
        {
            ["rabbit_version"] = RabbitVersion,
            ["rabbitmq_version"] = RabbitVersion,
            ["product_name"] = "ActorBroker",
            ["product_version"] = ProductVersion,
        };
        string[] empty = host is null
            ? ["users", "permissions", "topic_permissions", "global_parameters", "parameters"]
            : ["parameters"];
        foreach (var section in empty) definitions[section] = new JsonArray();
        if (host is null) definitions["vhosts"] = ListOf(routes.Hosts.Select(name => new JsonObject { ["name"] = name }));
        definitions["policies"] = ListOf((await PoliciesAsync(client, host, cancellation)).Select(ToJson));
        definitions["queues"] = ListOf(queues.Select(ToJson));
        definitions["exchanges"] = ListOf(exchanges.Select(exchange => exchange.ToJson()));
        definitions["bindings"] = ListOf(bindings.Select(binding => binding.ToJson()));
        return definitions;

        JsonArray ListOf(IEnumerable<JsonObject> items)
        {
            var list = items.ToList();
            if (host is not null) list.ForEach(item => item.Remove("vhost"));
            return [.. list];
        }
    }

    public static JsonObject ToJson(DescribePoliciesResponse.Policy policy) => new()
    {
        ["vhost"] = policy.VirtualHost,
        ["name"] = policy.Name,
        ["pattern"] = policy.Pattern,
        ["apply-to"] = policy.ApplyTo,
        ["definition"] = JsonNode.Parse(policy.Definition),
        ["priority"] = policy.Priority,
    };

    /// <summary>Returns the fields that define a queue.</summary>
    /// <remarks>As in RabbitMQ, the type is always explicit. Otherwise a virtual host with another default would change it.</remarks>
    public static JsonObject ToJson(QueueInfo queue)
    {
        var arguments = queue.Arguments.DeepClone();
        arguments[QueueType] ??= "classic";
        return new()
        {
            ["name"] = queue.Name,
            ["vhost"] = queue.VirtualHost,
            ["durable"] = queue.IsDurable,
            ["auto_delete"] = queue.AutoDelete,
            ["arguments"] = arguments,
        };
    }

    /// <summary>Like all other sections, this one has only what the user may see.</summary>
    private static async Task<DescribePoliciesResponse.Policy[]> PoliciesAsync(
        KafkaClient client, string? host, CancellationToken cancellation)
    {
        try
        {
            return await new PolicyAdmin(client).ListAsync(host, cancellation);
        }
        catch (KafkaException e) when (e.Code is ErrorCode.ClusterAuthorizationFailed)
        {
            return [];
        }
    }
}
