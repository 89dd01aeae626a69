using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management;
using ActorBroker.Amqp.Topology;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Management;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Management;

/// <summary><c>/api/exchanges</c> and <c>/api/bindings</c>.</summary>
internal static class ExchangeEndpoints
{
    /// <returns>Null if the request is not supported.</returns>
    public static Task<Reply>? RouteAsync(ManagementRequest request) => (request.Method, request.Path) switch
    {
        ("GET", ["exchanges"]) => ListAsync(request, host: null),
        ("GET", ["exchanges", var host]) => ListAsync(request, host),
        ("GET", ["exchanges", var host, var name]) => DescribeAsync(request, host, LabelOf(name)),
        ("PUT", ["exchanges", var host, var name]) => DeclareAsync(request, host, name),
        ("DELETE", ["exchanges", var host, var name]) => DeleteAsync(request, host, name),
        ("POST", ["exchanges", var host, var name, "publish"]) => PublishAsync(request, host, LabelOf(name)),
        ("GET", ["exchanges", var host, var name, "bindings", "source"]) =>
            BindingsAsync(request, host, binding => binding.Source == LabelOf(name)),
        ("GET", ["exchanges", var host, var name, "bindings", "destination"]) =>
            BindingsAsync(request, host, binding => binding.Destination == Resource.Exchange(name)),
        ("GET", ["bindings"]) => BindingsAsync(request, host: null, _ => true),
        ("GET", ["bindings", var host]) => BindingsAsync(request, host, _ => true),
        (_, ["bindings", var host, "e", var source, var kind and ("q" or "e"), var name, .. var rest]) =>
            RouteBindingAsync(request, host, LabelOf(source), kind == "q" ? Resource.Queue(name) : Resource.Exchange(name), rest),
        _ => null,
    };

    private static Task<Reply>? RouteBindingAsync(ManagementRequest request, string host, string source, Resource target, string[] rest)
    {
        return (request.Method, rest) switch
        {
            ("GET", []) => BindingsAsync(request, host, Connects),
            ("POST", []) => BindAsync(request, host, source, target),
            ("GET" or "DELETE", [var key]) => OneAsync(key),
            _ => null,
        };

        bool Connects(BindingView binding) => binding.Source == source && binding.Destination == target;

        async Task<Reply> OneAsync(string key)
        {
            if ((await request.RoutesAsync()).Bindings(host).FirstOrDefault(each => Connects(each) && each.Has(key)) is not { } binding)
                return Reply.NotFound();
            if (request.Method == HttpMethods.Get) return request.One(ManagementJson.Of(binding));
            var change = new TopologyChange(
                target.Kind is TargetKind.Queue ? TopologyOperation.UnbindQueue : TopologyOperation.UnbindExchange, host, target.Label,
                Source: source, RoutingKey: binding.Key, Fingerprint: binding.Fingerprint);
            await request.Queues.AlterAsync(change, request.Aborted);
            return Reply.NoContent;
        }
    }

    /// <summary>A path can't have the empty name of the default exchange.</summary>
    private static string LabelOf(string name) => name == "amq.default" ? "" : name;

    private static async Task<Reply> ListAsync(ManagementRequest request, string? host) =>
        request.List((await request.RoutesAsync()).Exchanges(host).Select(ManagementJson.Of));

    private static async Task<Reply> DescribeAsync(ManagementRequest request, string host, string name) =>
        request.One(
            (await request.RoutesAsync()).Exchanges(host).Where(each => each.Name == name).Select(ManagementJson.Of).FirstOrDefault());

    private static async Task<Reply> DeclareAsync(ManagementRequest request, string host, string name)
    {
        var change = (await request.ReadAsync()).ToExchange(host, name, isDurable: false);
        return Reply.Declared((await request.Queues.AlterAsync(change, request.Aborted)).IsChanged);
    }

    private static async Task<Reply> DeleteAsync(ManagementRequest request, string host, string name)
    {
        var change = new TopologyChange(TopologyOperation.DeleteExchange, host, name, IfUnused: request.IsSet("if-unused"));
        return (await request.Queues.AlterAsync(change, request.Aborted)).IsChanged ? Reply.NoContent : Reply.NotFound();
    }

    private static async Task<Reply> PublishAsync(ManagementRequest request, string host, string name)
    {
        var body = await request.ReadAsync();
        var payload = body.Required("payload_encoding") switch
        {
            "string" => Encoding.UTF8.GetBytes(body.Required("payload")),
            "base64" => Convert.FromBase64String(body.Required("payload")),
            _ => throw new FormatException("'payload_encoding' must be string or base64."),
        };
        var publish = new PublishMessageRequest(host, name, body.Name("routing_key"), body.Table("properties"), payload);
        return Reply.Ok(new JsonObject { ["routed"] = await request.Queues.PublishAsync(publish, request.Aborted) });
    }

    private static async Task<Reply> BindingsAsync(ManagementRequest request, string? host, Func<BindingView, bool> selects) =>
        request.List((await request.RoutesAsync()).Bindings(host).Where(selects).Select(ManagementJson.Of));

    private static async Task<Reply> BindAsync(ManagementRequest request, string host, string source, Resource target)
    {
        var change = (await request.ReadAsync()).ToBinding(host, source, target.Label, isToQueue: target.Kind is TargetKind.Queue);
        await request.Queues.AlterAsync(change, request.Aborted);
        var fingerprint = Bindings.BindingOf(ExchangeType.Direct, default, "", JsonFields.ToTable(change.Arguments)).Declaration;
        var key = new BindingView(host, source, target, change.RoutingKey, [], fingerprint).PropertiesKey;
        return new(StatusCodes.Status201Created, Location: $"{Uri.EscapeDataString(target.Label)}/{Uri.EscapeDataString(key)}");
    }
}
