using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Interop.Amqp.Management;

/// <summary>Runs the guide "Migrating from RabbitMQ" against a real RabbitMQ, and compares the management APIs of both brokers.</summary>
public sealed class MigrationTests(ManagedBroker broker) : IClassFixture<ManagedBroker>
{
    private const string Prompt = "    $ ";
    private const int Waiting = 200;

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
        GET queues/%2F/plain?columns=name,type,durable,auto_delete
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

    /// <summary>One test has both parts, because starting RabbitMQ takes most of the time.</summary>
    [SkippableFact]
    public async Task The_guide_moves_definitions_and_messages_and_both_APIs_respond_alike()
    {
        Skip.IfNot(RabbitServer.IsInstalled, RabbitServer.Missing);
        using var rabbit = await RabbitServer.StartAsync(withManagement: true);
        using var theirs = ClientOf(rabbit.ManagementUri);
        using var ours = ClientOf(broker.Http);
        await CreateShopAsync(rabbit, theirs);
        await FollowGuideAsync(rabbit);

        await using var connection = await broker.ConnectAsync("shop");
        await using var channel = await connection.CreateChannelAsync();
        await DeclareShopAsync(channel);
        await PublishAsync(channel, Waiting);
        for (var number = 0; number <= Waiting; number++)
        {
            var got = (await channel.BasicGetAsync("Shop:Shipping", autoAck: true))!;
            Assert.Equal(($"{number}", $"id-{number}"), (Encoding.UTF8.GetString(got.Body.Span), got.BasicProperties.MessageId));
        }

        List<string> differences = [];
        foreach (var type in new[] { "classic", "quorum" })
            foreach (var line in Requests.Replace("TYPE", type, StringComparison.Ordinal).Split('\n'))
            {
                var expected = await SendAsync(theirs, line);
                var actual = await SendAsync(ours, line);
                if (expected.Status != actual.Status || !JsonNode.DeepEquals(expected.Body, actual.Body))
                    differences.Add($"{line}: {expected.Status} {expected.Body}, but {actual.Status} {actual.Body}");
            }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static HttpClient ClientOf(Uri address) => new()
    {
        BaseAddress = new(address, "api/"),
        DefaultRequestHeaders = { Authorization = new("Basic", Convert.ToBase64String("guest:guest"u8)) },
    };

    /// <returns>The status, and the body unless it is an error, whose text may differ.</returns>
    private static async Task<(int Status, JsonNode? Body)> SendAsync(HttpClient http, string line)
    {
        var parts = line.Split(' ', 3);
        using var request = new HttpRequestMessage(new(parts[0]), parts[1]);
        if (parts is [_, _, var body]) request.Content = new StringContent(body, new MediaTypeHeaderValue("application/json"));
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, response.IsSuccessStatusCode && text.Length > 0 ? JsonNode.Parse(text) : null);
    }

    private static async Task CreateShopAsync(RabbitServer rabbit, HttpClient http)
    {
        Assert.Equal(201, (await SendAsync(http, "PUT vhosts/shop {}")).Status);
        await using var connection = await new ConnectionFactory { Uri = rabbit.Uri, VirtualHost = "shop" }.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync(new(true, true));
        await DeclareShopAsync(channel);
        await channel.QueueBindAsync("Shop:Shipping", "Shop:OrderPlaced", "");
        for (var number = 0; number < Waiting; number++) await PublishAsync(channel, number);
    }

    /// <summary>An application repeats its declarations at each start, so they must be equivalent to the imported ones.</summary>
    private static async Task DeclareShopAsync(IChannel channel)
    {
        await channel.ExchangeDeclareAsync("Shop:OrderPlaced", "fanout", durable: true);
        await channel.QueueDeclareAsync("Shop:Error", durable: true, exclusive: false, autoDelete: false);
        await channel.QueueDeclareAsync(
            "Shop:Shipping", durable: true, exclusive: false, autoDelete: false,
            new Dictionary<string, object?>
            {
                ["x-queue-type"] = "quorum",
                ["x-dead-letter-exchange"] = "",
                ["x-dead-letter-routing-key"] = "Shop:Error",
            });
    }

    private static async Task PublishAsync(IChannel channel, int number) => await channel.BasicPublishAsync(
        "Shop:OrderPlaced", "", mandatory: true, new BasicProperties { MessageId = $"id-{number}", Persistent = true },
        Encoding.UTF8.GetBytes($"{number}"));

    /// <summary>Runs each command after a prompt. If the page shows its output, the command must print exactly that.</summary>
    private async Task FollowGuideAsync(RabbitServer rabbit)
    {
        using var folder = new TempFolder();
        var environment = rabbit.Variables;
        environment["ACTORBROKER_SERVER"] = Repository.Broker;
        environment["ACTORBROKER_BOOTSTRAP_SERVERS"] = broker.Bootstrap;
        environment["PATH"] = $"{Path.GetDirectoryName(Repository.Script("actorbroker"))}:{environment["PATH"]}";
        var text = await File.ReadAllTextAsync(Repository.Page("from-rabbitmq.md"));
        var page = text.Replace("\\\n", "", StringComparison.Ordinal).Split('\n');
        foreach (var (at, line) in page.Index().Where(line => line.Item.StartsWith(Prompt, StringComparison.Ordinal)))
        {
            var command = line[Prompt.Length..].Replace("actorbroker.example.com:5672", broker.Amqp.Authority, StringComparison.Ordinal);
            var printed = await ChildProcess.RunAsync("bash", ["-c", $"cd {folder.FullName} && {command}"], environment: environment);
            var shown = page.Skip(at + 1).TakeWhile(next => next.StartsWith("    ", StringComparison.Ordinal))
                .TakeWhile(next => !next.StartsWith(Prompt, StringComparison.Ordinal)).Select(next => next[4..]).ToList();
            if (shown.Count > 0) Assert.Equal(shown, printed);
        }
    }
}
