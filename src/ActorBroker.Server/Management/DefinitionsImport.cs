using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Management;

/// <summary>Imports RabbitMQ's <c>definitions.json</c>. It only adds objects and replaces policies, so it can be repeated.</summary>
/// <param name="host">The virtual host for all objects, or null if each object names its own.</param>
internal sealed class DefinitionsImport(JsonInput definitions, string? host)
{
    private const string QueueType = DefinitionsExport.QueueType;

    /// <summary>The sections that become declarations. Bindings come last, because they need both ends.</summary>
    private static readonly string[] Declared = ["exchanges", "queues", "bindings"];

    private readonly ImportReport _report = new();

    /// <exception cref="FormatException">The definitions are malformed. Nothing has been imported then.</exception>
    public async Task<ImportReport> RunAsync(KafkaClient client, CancellationToken cancellation)
    {
        var admin = new QueueAdmin(client);
        // This pass only validates. Keeping its results would multiply the memory of a large file.
        foreach (var section in Declared) _ = ChangesOf(section).Count();
        _ = Policies().Count();
        foreach (var section in definitions.ListNames().Except([.. Declared, "policies"]).Order(StringComparer.Ordinal))
            foreach (var item in definitions.List(section)) Skip(section, item);

        foreach (var policy in Policies()) await SetAsync(new(client), policy, cancellation);
        foreach (var section in Declared)
            foreach (var changes in ChangesOf(section).Chunk(AlterTopologyRequest.MaxChanges))
                foreach (var (change, result) in changes.Zip(await admin.AlterAsync(changes, cancellation))) Count(section, change, result);
        return _report;
    }

    /// <summary>RabbitMQ may export the type of a queue only as a field, while clients give it as an argument.</summary>
    private static TopologyChange WithType(TopologyChange queue, JsonInput item)
    {
        if (item.Text("type") is null or "classic" || item.Object("arguments")?.Text(QueueType) is not null) return queue;
        try
        {
            var arguments = queue.Arguments is null ? [] : JsonNode.Parse(queue.Arguments)!.AsObject();
            arguments[QueueType] = item.Name("type");
            return queue with { Arguments = DeclaredArguments.ToBytes(arguments) };
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException) // A name is repeated, or is not valid Unicode.
        {
            throw new FormatException($"'arguments' is invalid: {e.Message}", e);
        }
    }

    private IEnumerable<AlterPolicyRequest> Policies() =>
        definitions.List("policies").Select(item => item.ToPolicy(host ?? item.Name("vhost"), item.Name("name")));

    private async Task SetAsync(PolicyAdmin admin, AlterPolicyRequest policy, CancellationToken cancellation)
    {
        try
        {
            if ((await admin.AlterAsync(policy, cancellation)).IsChanged) _report.Created++;
            else _report.Unchanged++;
        }
        catch (KafkaException e) when (!e.IsRetriable)
        {
            _report.Add(isError: true, "policies", policy.VirtualHost, policy.Name, e.Message);
        }
    }

    private IEnumerable<TopologyChange> ChangesOf(string section)
    {
        foreach (var (index, item) in definitions.List(section).Index())
        {
            TopologyChange change;
            try
            {
                change = ChangeOf(section, item);
            }
            catch (FormatException e)
            {
                throw new FormatException($"{section}[{index}]: {e.Message}", e);
            }

            // RabbitMQ creates its log and trace exchanges itself. Only a binding to one of them is worth a report.
            if (section != "exchanges" || !change.Label.StartsWith("amq.rabbitmq.", StringComparison.Ordinal)) yield return change;
        }
    }

    private TopologyChange ChangeOf(string section, JsonInput item)
    {
        var vhost = host ?? item.Name("vhost");
        if (section == "exchanges") return item.ToExchange(vhost, item.Name("name"), isDurable: true);
        if (section == "queues") return WithType(item.ToQueue(vhost, item.Name("name"), isDurable: true), item);
        var type = item.Required("destination_type");
        return type is "queue" or "exchange"
            ? item.ToBinding(vhost, item.Name("source"), item.Name("destination"), isToQueue: type == "queue")
            : throw new FormatException("'destination_type' must be queue or exchange.");
    }

    private void Count(string section, TopologyChange change, AlterTopologyResponse.Result result)
    {
        var name = section == "bindings" ? $"{change.Source} -> {change.Label} ({change.RoutingKey})" : change.Label;
        if (result.ErrorCode is not ErrorCode.None) _report.Add(isError: true, section, change.VirtualHost, name, result.ErrorMessage!);
        else if (result.IsChanged) _report.Created++;
        else _report.Unchanged++;
    }

    /// <summary>Reports an item that has no counterpart here.</summary>
    private void Skip(string section, JsonInput item)
    {
        var name = item.Text("name") ?? item.Text("user") ?? "";
        var defaultType = section == "vhosts" ? item.Object("metadata")?.Text("default_queue_type") : null;
        (bool IsError, string Reason)? problem = section switch
        {
            "vhosts" when defaultType is "quorum" or "stream" =>
                (true, "Default queue types for virtual hosts are not supported. Clients must declare queues with x-queue-type."),
            "vhosts" => null, // A virtual host exists as soon as it is used.
            "global_parameters" when name is "internal_cluster_id" or "cluster_name" or "cluster_tags" => null,
            "users" => (false, "RabbitMQ's password hashes can't be converted. Create the user with 'actorbroker users set'."),
            "permissions" or "topic_permissions" => (false,
                "ACLs do not support regular expressions. Grant access with 'actorbroker acls add'."),
            "parameters" => (true, "Runtime parameters, such as shovels, federation, limits and operator policies, are not supported."),
            _ => (false, "This section is not supported."),
        };
        if (problem is var (isError, reason)) _report.Add(isError, section, item.Text("vhost") ?? host, name, reason);
    }
}
