using System.Text.Json.Nodes;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.Tests.Interop.Amqp.Management;

/// <summary>Sends the same requests to the management APIs of RabbitMQ and ActorBroker, and collects the responses that differ. Each
/// request is sent once. Both brokers must have only the two empty queues of the migration.</summary>
internal sealed class ApiComparison(ManagedApi theirs, ManagedApi ours)
{
    /// <summary>Each line has a method, a path, and optionally a body. Both brokers must respond alike.</summary>
    private const string Requests = """
        PUT exchanges/%2F/x {"type":"topic"}
        PUT exchanges/%2F/x {"type":"topic"}
        PUT exchanges/%2F/x {"type":"fanout"}
        PUT exchanges/%2F/y {"type":"unknown"}
        PUT exchanges/%2F/y {}
        PUT exchanges/%2F/amq.mine {"type":"direct"}
        GET exchanges/%2F/x?columns=name,vhost,type,durable,auto_delete,internal,arguments
        GET exchanges/%2F/missing
        PUT queues/%2F/q {"durable":true,"arguments":{"x-queue-type":"TYPE","x-message-ttl":60000}}
        PUT queues/%2F/q {"durable":true,"arguments":{"x-queue-type":"TYPE","x-message-ttl":60000}}
        PUT queues/%2F/q {"durable":true,"arguments":{"x-queue-type":"TYPE","x-message-ttl":1}}
        PUT queues/%2F/bad {"durable":true,"arguments":{"x-message-ttl":"long"}}
        PUT queues/%2F/bad {
        GET queues/%2F/q?columns=name,vhost,type,durable,auto_delete,arguments
        GET queues/%2F/missing
        PUT queues/%2F/plain {}
        GET queues/%2F/plain?columns=name,type,durable,auto_delete,arguments
        POST bindings/%2F/e/x/q/q {"routing_key":"a.*"}
        POST bindings/%2F/e/x/q/missing {}
        GET queues/%2F/q/bindings?columns=source,destination,destination_type,routing_key,arguments
        POST exchanges/%2F/x/publish {"routing_key":"a.b","properties":{"message_id":"7"},"payload":"/w==","payload_encoding":"base64"}
        POST exchanges/%2F/x/publish {"routing_key":"b","properties":{},"payload":"","payload_encoding":"string"}
        POST exchanges/%2F/missing/publish {"routing_key":"b","properties":{},"payload":"","payload_encoding":"string"}
        POST queues/%2F/q/get {"count":5,"ackmode":"ack_requeue_false","encoding":"auto"}
        POST queues/%2F/q/get {"count":5,"ackmode":"ack_requeue_false","encoding":"auto"}
        POST queues/%2F/q/get {"count":5}
        DELETE exchanges/%2F/x?if-unused=true
        DELETE bindings/%2F/e/x/q/q/a.%252A
        DELETE bindings/%2F/e/x/q/q/a.%252A
        DELETE queues/%2F/q/contents
        DELETE queues/%2F/q
        DELETE queues/%2F/q
        DELETE queues/%2F/q/contents
        DELETE exchanges/%2F/x
        DELETE exchanges/%2F/x
        DELETE connections/nobody
        POST definitions {
        POST definitions {"queues":[]}
        GET health/checks/local-alarms
        """;

    /// <summary>Policies, and the objects for the later requests.</summary>
    private const string Setup = """
        PUT policies/cmp/limits {"pattern":"^work","definition":{"consumer-timeout":600000},"apply-to":"queues","priority":2}
        PUT policies/cmp/limits {"pattern":"^work","definition":{"consumer-timeout":600000},"apply-to":"queues","priority":2}
        PUT policies/cmp/all {"pattern":"","definition":{"alternate-exchange":"rest"}}
        PUT policies/cmp/bad {"pattern":"(","definition":{"max-length":5}}
        PUT policies/cmp/bad {"pattern":"x","definition":{}}
        PUT policies/cmp/bad {"pattern":"x","definition":{"nonsense":1}}
        PUT policies/cmp/bad {"pattern":"x","definition":{"max-length":-1}}
        PUT policies/cmp/bad {"pattern":"x","definition":{"max-length":"5"}}
        PUT policies/cmp/bad {"pattern":"x","definition":{"overflow":"sometimes"}}
        PUT policies/cmp/bad {"pattern":"x","definition":{"expires":0}}
        PUT policies/cmp/bad {"pattern":"x","definition":{"max-length":1},"apply-to":"things"}
        PUT policies/cmp/bad {"pattern":"x","definition":{"max-length":1},"priority":"high"}
        PUT policies/cmp/bad {"definition":{"max-length":1}}
        PUT policies/cmp/bad {"pattern":"x"}
        PUT policies/cmp/unlimited {"pattern":"^zz","definition":{"delivery-limit":-1}}
        DELETE policies/cmp/unlimited
        GET policies/cmp
        GET policies/cmp/limits
        GET policies/cmp/missing
        DELETE policies/cmp/missing
        PUT exchanges/cmp/x {"type":"topic","durable":true}
        PUT exchanges/cmp/t {"type":"headers","durable":false}
        PUT queues/cmp/work.a {"durable":true,"arguments":{"x-queue-type":"quorum"}}
        PUT queues/cmp/Work%3Ab {"durable":true}
        PUT queues/cmp/work.c {"durable":false,"arguments":{"x-max-priority":3}}
        POST bindings/cmp/e/x/q/work.a {"routing_key":"a.*"}
        POST bindings/cmp/e/x/q/work.c {"routing_key":"a.*"}
        POST bindings/cmp/e/x/e/t {"routing_key":"b"}
        POST bindings/cmp/e/t/q/Work%3Ab {"arguments":{"x-match":"any","k":"v"}}
        POST bindings/cmp/e/amq.topic/q/Work%3Ab {"routing_key":"z"}
        POST exchanges/cmp/x/publish {"routing_key":"a.b","properties":{},"payload":"a","payload_encoding":"string"}
        POST exchanges/cmp/x/publish {"routing_key":"a.b","properties":{},"payload":"a","payload_encoding":"string"}
        """;

    /// <summary>The requests of KEDA's scaler, and others that need statistics or a connection.</summary>
    private const string Views = """
        GET queues/cmp/work.c?columns=name,messages,messages_ready,messages_unacknowledged,consumers,policy,arguments
        GET queues/cmp/Work%3Ab?columns=name,messages,policy,arguments
        GET queues/cmp?page=1&use_regex=true&pagination=false&name=%5Ework&page_size=100&columns=name,messages,messages_ready
        GET queues/cmp?page=1&use_regex=true&pagination=false&name=%5Ework&page_size=2&columns=name,messages_unacknowledged
        GET queues/cmp?page=1&use_regex=true&pagination=false&name=none&page_size=100
        GET queues/cmp?page=1&use_regex=true&pagination=false&name=%28&page_size=100
        GET queues/cmp?page=1&use_regex=true&pagination=false&name=a&page_size=501
        GET queues/cmp?page=3&page_size=100
        GET queues/cmp?use_regex=true&pagination=false&name=work.a&columns=name
        GET exchanges/cmp/x?columns=name,policy
        GET connections?columns=vhost,user,user_provided_name,state,channels,type,protocol
        GET vhosts/cmp/connections?columns=auth_mechanism,ssl,host,peer_host,timeout,frame_max
        GET connections/nobody
        """;

    private readonly List<string> _differences = [];

    public async Task<List<string>> RunAsync()
    {
        foreach (var type in new[] { "classic", "quorum" }) await CompareAsync(Requests.Replace("TYPE", type, StringComparison.Ordinal));

        await theirs.SendAsync("PUT vhosts/cmp {}");
        await CompareAsync(Setup);
        await CompareAsync("GET definitions/cmp\nGET definitions", ExportedObjects);

        await using var theirWorker = await StartWorkerAsync(theirs);
        await using var ourWorker = await StartWorkerAsync(ours);
        await UntilCountedAsync(theirs);
        await UntilCountedAsync(ours);
        await CompareAsync(Views);
        Assert.Equal(await CloseAsync(theirs, theirWorker), await CloseAsync(ours, ourWorker));
        return _differences;
    }

    /// <summary>An export has no defined order. Its other sections describe the product and its users.</summary>
    private static JsonNode? ExportedObjects(JsonNode? export)
    {
        string[] identity = ["vhost", "name", "source", "destination"];
        JsonObject selected = [];
        foreach (var section in new[] { "policies", "queues", "exchanges", "bindings" })
        {
            var items = export?[section]?.AsArray() ?? [];
            var sorted = items.OrderBy(item => string.Join('\n', identity.Select(field => $"{item?[field]}")), StringComparer.Ordinal);
            selected[section] = new JsonArray([.. sorted.Select(item => item?.DeepClone())]);
        }

        return selected;
    }

    /// <summary>The worker holds one of the two messages of <c>work.c</c>.</summary>
    private static async Task<IConnection> StartWorkerAsync(ManagedApi api)
    {
        var connection = await api.ConnectAsync("cmp");
        var channel = await connection.CreateChannelAsync();
        await channel.BasicQosAsync(0, 1, global: false);
        await channel.BasicConsumeAsync("work.c", autoAck: false, new AsyncEventingBasicConsumer(channel));
        return connection;
    }

    /// <summary>RabbitMQ collects statistics every five seconds, so each broker must first reach the known totals.</summary>
    private static async Task UntilCountedAsync(ManagedApi api)
    {
        await UntilHasAsync("overview", """{"object_totals":{"queues":6,"consumers":1,"connections":1,"channels":1}}""");
        await UntilHasAsync("overview", """{"queue_totals":{"messages":4,"messages_ready":3,"messages_unacknowledged":1}}""");
        await UntilHasAsync("queues/cmp", """[{"messages":0},{"messages_ready":2},{"messages_ready":1,"messages":2,"consumers":1}]""");
        await UntilHasAsync("connections", """[{"channels":1}]""");

        Task UntilHasAsync(string path, string expected) =>
            UntilAsync(async () => Has((await api.SendAsync($"GET {path}")).Body, JsonNode.Parse(expected)), $"{path} has {expected}");
    }

    /// <summary>True if the actual JSON equals the expected one, except that its objects may have more fields.</summary>
    private static bool Has(JsonNode? actual, JsonNode? expected) => (actual, expected) switch
    {
        (JsonObject all, JsonObject fields) => fields.All(field => Has(all[field.Key], field.Value)),
        (JsonArray all, JsonArray items) => all.Count == items.Count && all.Zip(items).All(pair => Has(pair.First, pair.Second)),
        _ => JsonNode.DeepEquals(actual, expected),
    };

    /// <returns>The status of the request, and the reply code that the client gets.</returns>
    private static async Task<(int Status, ushort? Code)> CloseAsync(ManagedApi api, IConnection worker)
    {
        var name = $"{(await api.SendAsync("GET connections")).Body?[0]?["name"]}";
        var (status, _) = await api.SendAsync($"DELETE connections/{Uri.EscapeDataString(name)}");
        await UntilAsync(() => worker.CloseReason is not null);
        return (status, worker.CloseReason?.ReplyCode);
    }

    /// <param name="select">Returns the part of a body that is compared. By default, all of it is.</param>
    private async Task CompareAsync(string lines, Func<JsonNode?, JsonNode?>? select = null)
    {
        select ??= body => body;
        foreach (var line in lines.Split('\n'))
        {
            var (expectedStatus, expected) = await theirs.SendAsync(line);
            var (status, actual) = await ours.SendAsync(line);
            expected = select(expected);
            actual = select(actual);
            if (expectedStatus != status || !JsonNode.DeepEquals(expected, actual))
                _differences.Add($"{line}: {expectedStatus} {expected?.ToJsonString()}, but {status} {actual?.ToJsonString()}");
        }
    }
}
