using System.Text.Json.Nodes;
using ActorBroker.Amqp.Topology;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Web.Management;

/// <summary><c>/api/queues</c>.</summary>
internal static class QueueEndpoints
{
    /// <returns>Null if the request is not supported.</returns>
    public static Task<Reply>? RouteAsync(ManagementRequest request) => (request.Method, request.Path[1..]) switch
    {
        ("GET", [] or ["detailed"]) => ListAsync(request, host: null),
        ("GET", [var host]) => ListAsync(request, host),
        ("GET", [var host, var name]) => DescribeAsync(request, host, name),
        ("PUT", [var host, var name]) => DeclareAsync(request, host, name),
        ("DELETE", [var host, var name]) => DeleteAsync(request, host, name),
        ("DELETE", [var host, var name, "contents"]) => PurgeAsync(request, host, name),
        ("GET", [var host, var name, "bindings"]) => BindingsAsync(request, host, name),
        ("POST", [var host, var name, "get"]) => GetAsync(request, host, name),
        _ => null,
    };

    /// <summary>An autoscaler adds up the queues that it selects by name. Any other list must work while a queue is down.</summary>
    private static async Task<Reply> ListAsync(ManagementRequest request, string? host)
    {
        var needsStatistics = (request.IsSet("disable_stats") ? null : request.NameFilter()) ?? (_ => false);
        var queues = await request.Queues.ListLoadedAsync(host, name: null, needsStatistics, request.Aborted);
        return queues.Find(queue => queue.Statistics is null && needsStatistics(queue.Name)) is { } down
            ? UnknownLength(down)
            : request.List(queues.Select(ManagementJson.Of));
    }

    /// <summary>An autoscaler would read missing figures as zero and stop the consumers, so it gets an error instead.</summary>
    private static Reply UnknownLength(QueueInfo queue) => Reply.Unavailable(
        $"Queue '{queue.Name}' in virtual host '{queue.VirtualHost}' has no leader or is loading, so its length is unknown.");

    private static async Task<Reply> DescribeAsync(ManagementRequest request, string host, string name)
    {
        var queue = await request.Queues.DescribeAsync(host, name, request.Aborted);
        return queue.Statistics is null && !request.IsSet("disable_stats") ? UnknownLength(queue) : request.One(ManagementJson.Of(queue));
    }

    private static async Task<Reply> DeclareAsync(ManagementRequest request, string host, string name)
    {
        var body = await request.ReadAsync();
        if (body.Text("node") is not null) return Reply.BadRequest("'node' is not supported: queues are placed automatically.");
        var change = body.ToQueue(host, name, isDurable: false);
        return Reply.Declared((await request.Queues.AlterAsync(change, request.Aborted)).IsChanged);
    }

    private static async Task<Reply> DeleteAsync(ManagementRequest request, string host, string name)
    {
        var change = new TopologyChange(
            TopologyOperation.DeleteQueue, host, name, IfUnused: request.IsSet("if-unused"), IfEmpty: request.IsSet("if-empty"));
        return (await request.Queues.AlterAsync(change, request.Aborted)).IsChanged ? Reply.NoContent : Reply.NotFound();
    }

    private static async Task<Reply> PurgeAsync(ManagementRequest request, string host, string name)
    {
        await request.Queues.AlterAsync(new TopologyChange(TopologyOperation.PurgeQueue, host, name), request.Aborted);
        return Reply.NoContent;
    }

    private static async Task<Reply> BindingsAsync(ManagementRequest request, string host, string name)
    {
        var bindings = (await request.RoutesAsync()).Bindings(host).Where(each => each.Destination == Resource.Queue(name)).ToList();
        // Each queue has a binding to the default exchange.
        return bindings.Count > 0 ? request.List(bindings.Select(ManagementJson.Of)) : throw QueueAdmin.NotFound(host, name);
    }

    private static async Task<Reply> GetAsync(ManagementRequest request, string host, string name)
    {
        var body = await request.ReadAsync();
        var mode = body.Required("ackmode") switch
        {
            "ack_requeue_true" or "reject_requeue_true" => TakeMode.Peek,
            "ack_requeue_false" => TakeMode.Acknowledge,
            "reject_requeue_false" => TakeMode.Reject,
            _ => throw new FormatException(
                "'ackmode' must be ack_requeue_true, ack_requeue_false, reject_requeue_true or reject_requeue_false."),
        };
        var encoding = body.Required("encoding");
        if (encoding is not ("auto" or "base64")) throw new FormatException("'encoding' must be auto or base64.");
        var count = body.Number("count") ?? throw new FormatException("'count' is missing.");
        var truncate = int.CreateSaturating(body.Number("truncate") ?? int.MaxValue);
        var taken = await request.Queues.TakeAsync(new(host, name, mode, count, MaxBodyBytes: truncate), request.Aborted);
        return Reply.Ok(new JsonArray(
            [.. taken.Messages.Select((message, index) => ManagementJson.Of(message, taken.Ready - index - 1, encoding == "base64"))]));
    }
}
