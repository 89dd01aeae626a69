using System.Text.Json.Nodes;
using ActorBroker.Amqp.Topology;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Server.Management;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Web.Management;

/// <summary>The overview, health checks, virtual hosts, connections and definitions.</summary>
internal static class ClusterEndpoints
{
    /// <returns>Null if the request is not supported.</returns>
    public static Task<Reply>? RouteAsync(ManagementRequest request) => (request.Method, request.Path) switch
    {
        ("GET", ["overview"]) => OverviewAsync(request),
        ("GET", ["aliveness-test", _]) => CheckAsync(request, "is-in-service"),
        ("GET", ["health", "checks", var check and
            ("alarms" or "local-alarms" or "virtual-hosts" or "is-in-service" or "ready-to-serve-clients")]) => CheckAsync(request, check),
        ("GET", ["vhosts"]) => HostsAsync(request),
        ("GET" or "PUT", ["vhosts", var host]) => HostAsync(request, host),
        ("GET", ["vhosts", var host, "connections"]) => ConnectionsAsync(request, host),
        ("GET", ["connections"]) => ConnectionsAsync(request, host: null),
        ("GET", ["connections", var name]) => ConnectionAsync(request, name),
        ("DELETE", ["connections", var name]) => CloseAsync(request, name),
        ("GET", ["definitions"] or ["definitions", _]) => ExportAsync(request, request.Path.ElementAtOrDefault(1)),
        ("POST", ["definitions"] or ["definitions", _]) => ImportAsync(request, request.Path.ElementAtOrDefault(1)),
        _ => null,
    };

    private static async Task<Reply> OverviewAsync(ManagementRequest request)
    {
        var host = request.Broker.Host;
        var node = ManagementJson.NodeOf(request.Broker.Id);
        var queues = await request.Queues.ListAsync(host: null, name: null, request.Aborted);
        var totals = new JsonObject { ["queues"] = queues.Count, ["exchanges"] = (await request.RoutesAsync()).Exchanges(null).Count() };
        if (queues.TrueForAll(queue => queue.Statistics is not null))
            totals["consumers"] = queues.Sum(queue => queue.Statistics!.Consumers);
        try
        {
            var connections = await new ConnectionAdmin(request.Client).ListAsync(host: null, request.Aborted);
            totals["connections"] = connections.Count;
            totals["channels"] = connections.Sum(each => each.Connection.Channels);
        }
        catch (KafkaException e) when (e.Code is ErrorCode.ClusterAuthorizationFailed or ErrorCode.SecurityDisabled)
        {
            // The user may not list connections, so the overview omits their numbers.
        }

        var listeners = host.Options.Listeners.Zip(host.Endpoints).Where(each => each.First.IsAmqp).Select(each => new JsonObject
        {
            ["node"] = node,
            ["protocol"] = each.First.Tls is null ? "amqp" : "amqp/ssl",
            ["ip_address"] = each.First.Host,
            ["port"] = each.Second.Port,
        });
        var types = Exchange.TypeNames.Add(Declarations.Delayed)
            .Select(name => new JsonObject { ["name"] = name, ["description"] = $"AMQP {name} exchange", ["enabled"] = true });
        return request.One(new()
        {
            ["product_name"] = "ActorBroker",
            ["product_version"] = DefinitionsExport.ProductVersion,
            ["rabbitmq_version"] = DefinitionsExport.RabbitVersion,
            ["management_version"] = DefinitionsExport.RabbitVersion,
            ["erlang_version"] = "none", // EasyNetQ's client requires the field.
            ["cluster_name"] = (await new ClusterAdmin(request.Client).DescribeAsync(request.Aborted)).ClusterId,
            ["node"] = node,
            ["exchange_types"] = new JsonArray([.. types]),
            ["listeners"] = new JsonArray([.. listeners]),
            ["contexts"] = new JsonArray(),
            ["object_totals"] = totals,
            ["queue_totals"] = ManagementJson.AddTotals([], queues),
            ["message_stats"] = ManagementJson.StatsOf(queues),
        });
    }

    /// <summary>Each check concerns the responding broker. The alarms are those of its disks.</summary>
    private static async Task<Reply> CheckAsync(ManagementRequest request, string check)
    {
        var problem = check is "alarms" or "local-alarms" ? HealthEndpoints.DiskProblemOf(request.Broker)
            : request.Broker.Host.Modules.Queues.FrontEnds.Length == 0 ? "The broker has no AMQP listener."
            : await HealthEndpoints.WhyNotReadyAsync(request.Broker, request.Context.RequestServices, request.Aborted);
        return problem is null
            ? Reply.Ok(new JsonObject { ["status"] = "ok" })
            : new(StatusCodes.Status503ServiceUnavailable, new JsonObject { ["status"] = "failed", ["reason"] = problem });
    }

    private static string[] ConfiguredHosts(ManagementRequest request) =>
        BrokerConfigs.AmqpVirtualHosts.Of(request.Broker.Host.Options.Settings);

    private static async Task<Reply> HostsAsync(ManagementRequest request)
    {
        var hosts = ConfiguredHosts(request) is [_, ..] configured ? configured : (await request.RoutesAsync()).Hosts;
        var queues = (await request.Queues.ListAsync(host: null, name: null, request.Aborted)).ToLookup(queue => queue.VirtualHost);
        return request.List(hosts.Select(host => ManagementJson.AddTotals(new() { ["name"] = host }, [.. queues[host]])));
    }

    /// <summary>Every virtual host exists unless the configuration lists them, so creating one changes nothing.</summary>
    private static async Task<Reply> HostAsync(ManagementRequest request, string host)
    {
        var exists = ConfiguredHosts(request) is var configured && (configured.Length == 0 || configured.Contains(host));
        if (request.Method == HttpMethods.Get)
            return request.One(exists
                ? ManagementJson.AddTotals(new() { ["name"] = host }, await request.Queues.ListAsync(host, name: null, request.Aborted))
                : null);
        if (!exists) return Reply.BadRequest($"Add '{host}' to amqp.virtual.hosts in the broker configuration.");
        var body = await request.ReadAsync();
        return body.Flag("tracing", false) || body.Text("default_queue_type") is not (null or "classic")
            ? Reply.BadRequest("Tracing and default queue types are not supported for virtual hosts.")
            : Reply.NoContent;
    }

    private static async Task<List<JsonObject>> ReadConnectionsAsync(ManagementRequest request, string? host) =>
        (await new ConnectionAdmin(request.Client).ListAsync(host, request.Aborted))
        .ConvertAll(each => ManagementJson.Of(each.Broker.Value, each.Connection, request.Client.Options.Time.GetUtcNow()));

    private static async Task<Reply> ConnectionsAsync(ManagementRequest request, string? host) =>
        request.List(await ReadConnectionsAsync(request, host));

    private static async Task<Reply> ConnectionAsync(ManagementRequest request, string name) =>
        request.One((await ReadConnectionsAsync(request, host: null)).Find(connection => (string?)connection["name"] == name));

    private static async Task<Reply> CloseAsync(ManagementRequest request, string name)
    {
        var reason = request.Context.Request.Headers["X-Reason"].ToString() is [_, ..] given ? given : ConnectionAdmin.DefaultReason;
        return await new ConnectionAdmin(request.Client).CloseAsync(name, reason, request.Aborted) ? Reply.NoContent : Reply.NotFound();
    }

    private static async Task<Reply> ExportAsync(ManagementRequest request, string? host) =>
        Reply.Ok(await DefinitionsExport.ReadAsync(request.Client, host, request.Aborted));

    /// <summary>Tools show the body only if the status is an error, so whatever changes the fate of messages must cause one.</summary>
    private static async Task<Reply> ImportAsync(ManagementRequest request, string? host)
    {
        var report = await new DefinitionsImport(await request.ReadAsync(), host).RunAsync(request.Client, request.Aborted);
        if (report.Problems.FirstOrDefault() is not { } first) return Reply.NoContent;
        Log.PartlyImported(request.Context.RequestServices.GetRequiredService<ILogger<WebServer>>(), report.Errors, report.Warnings);
        var body = report.ToJson();
        if (report.Errors == 0) return Reply.Ok(body);
        body["error"] = "bad_request";
        body["reason"] = $"{report.Summary} First error: {first.Section} '{first.Name}': {first.Reason}";
        return new(StatusCodes.Status400BadRequest, body);
    }
}
