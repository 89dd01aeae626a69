using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Management;
using ActorBroker.Server.Web.Metrics;
using ActorBroker.Tests.Broker.Amqp.Listener;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>RabbitMQ's management API and the commands for queues. <c>Interop/Amqp</c> has the real clients, and RabbitMQ itself.</summary>
public sealed class ManagementApiTests : IAsyncLifetime
{
    private const string Hash = @"\.h[0-9a-f]{20}";

    private const string Definitions = """
        {
          "users": [{ "name": "alice", "password_hash": "x" }],
          "vhosts": [{ "name": "a/b" }],
          "policies": [{ "name": "limit", "vhost": "a/b", "pattern": "Shipping", "definition": {"max-length":1000} }],
          "queues": [
            { "name": "Shop:Shipping", "vhost": "a/b", "type": "quorum", "durable": true, "arguments": { "x-message-ttl": 60000 } }
          ],
          "exchanges": [{ "name": "files", "vhost": "a/b", "type": "headers", "internal": true, "arguments": {} }],
          "bindings": [
            { "source": "files", "vhost": "a/b", "destination": "Shop:Shipping", "destination_type": "queue", "arguments": { "n": 7 } },
            { "source": "amq.topic", "vhost": "a/b", "destination": "files", "destination_type": "exchange", "routing_key": "a/~%.#" }
          ]
        }
        """;

    private static readonly string[] WithAcls =
    [
        "listener.security.protocol.map=HTTP:SASL_PLAINTEXT", "sasl.users.alice=secret", "sasl.users.admin=secret",
        "authorizer.class.name=acls", "super.users=User:admin",
    ];

    private readonly LogLines _log = new(1);
    private EmbeddedBroker _broker = null!;
    private GroupMetrics _groups = null!;
    private WebServer _server = null!;
    private HttpClient _http = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
        await _groups.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Fact]
    public async Task Definitions_survive_an_export_and_what_cannot_be_represented_is_reported()
    {
        await StartAsync();
        var first = await SendAsync("POST definitions", 200, Definitions);
        Assert.Equal((5, "alice"), ((int)first["created"]!, (string?)first["not_imported"]![0]!["name"]));
        var exported = await SendAsync("GET definitions", 200);
        Assert.Equal("quorum", (string?)exported["queues"]![0]!["arguments"]!["x-queue-type"]);
        Assert.Equal("limit", (string?)(await SendAsync("GET queues/a%2Fb/Shop:Shipping", 200))["policy"]);
        await SendAsync("POST definitions", 204, exported.ToJsonString());
        Assert.Equal(exported.ToJsonString(), (await SendAsync("GET definitions", 200)).ToJsonString());

        var ofHost = (await SendAsync("GET definitions/a%2Fb", 200)).ToJsonString();
        await SendAsync("POST definitions/copy", 204, ofHost);
        Assert.Equal(ofHost, (await SendAsync("GET definitions/copy", 200)).ToJsonString());
        foreach (var binding in (await SendAsync("GET bindings/copy", 200)).AsArray().Where(each => $"{each!["source"]}" != ""))
            await SendAsync(
                $"DELETE bindings/copy/e/{binding!["source"]}/{$"{binding["destination_type"]}"[0]}/{binding["destination"]}/"
                + Uri.EscapeDataString($"{binding["properties_key"]}"), 204);
        Assert.Empty((await SendAsync("GET definitions/copy", 200))["bindings"]!.AsArray());

        var partial = await SendAsync("POST definitions/%2F", 400, """
            {
              "policies": [{ "name": "ttl", "pattern": "", "definition": { "max-age": "1D" } }],
              "queues": [{ "name": "log", "type": "stream" }, { "name": "fine" }]
            }
            """);
        Assert.Equal(["ttl", "log"], partial["not_imported"]!.AsArray().Select(each => $"{each!["name"]}"));
        Assert.Equal(1, (int)partial["created"]!);
    }

    [Fact]
    public async Task A_policy_is_created_replaced_and_deleted()
    {
        await StartAsync();
        await SendAsync("PUT policies/%2F/p", 201, """{"pattern":"a","definition":{"expires":1}}""");
        await SendAsync("PUT policies/%2F/p", 204, """{"pattern":"b","definition":{"expires":2},"priority":3,"apply-to":"queues"}""");
        await SendAsync("PUT policies/%2F/p", 400, """{"pattern":"(","definition":{"expires":2}}""");
        Assert.Equal(
            """[{"vhost":"/","name":"p","pattern":"b","apply-to":"queues","definition":{"expires":2},"priority":3}]""",
            (await SendAsync("GET policies", 200)).ToJsonString());
        await SendAsync("DELETE policies/%2F/p", 204);
        await SendAsync("DELETE policies/%2F/p", 404);
        await SendAsync("GET policies/%2F/p", 404);
    }

    [Fact]
    public async Task Malformed_or_huge_definitions_change_nothing()
    {
        await StartAsync();
        string[] bodies =
        [
            "{", "[]", """{"queues":7}""", """{"queues":[7]}""", """{"queues":[{"name":"q","vhost":"/"},{"vhost":"/"}]}""",
            """{"queues":[{"name":"\ud800","vhost":"/"}]}""", """{"queues":[{"name":"q","vhost":"/","durable":3}]}""",
            """{"queues":[{"name":"q","vhost":"/"}],"bindings":[{"vhost":"/","destination_type":"topic"}]}""", new('[', 100_000),
            """{"\ud800aaaaaaaaaa":[{}]}""",
            $$"""{"queues":[{"name":"{{new string('q', 40_000)}}","vhost":"/"}]}""",
            $$"""{"queues":[{"name":"q","vhost":"/"}],"padding":"{{new string(' ', ManagementRequest.MaxBodyBytes)}}"}""",
        ];
        foreach (var body in bodies) Assert.Equal("bad_request", (string?)(await SendAsync("POST definitions", 400, body))["error"]);
        Assert.Empty(_broker.Host.Metadata.Current.Queues);

        var many = await SendAsync("POST definitions", 200, $$"""{"users":[{{string.Join(',', Enumerable.Repeat("{}", 5000))}}]}""");
        Assert.Equal((5000, 1000), ((int)many["warnings"]!, many["not_imported"]!.AsArray().Count));
    }

    /// <summary>These are the two requests of KEDA's RabbitMQ scaler, and the fields that it reads.</summary>
    [Fact]
    public async Task An_autoscaler_gets_the_length_of_one_queue_or_of_matching_queues()
    {
        await StartAsync();
        foreach (var name in new[] { "jobs.eu", "jobs.us", "mails" }) await SendAsync($"PUT queues/%2F/{name}", 201, "{}");
        await SendAsync(
            "POST exchanges/%2F/amq.default/publish", 200, """{"routing_key":"jobs.eu","payload":"1","payload_encoding":"string"}""");
        await UntilAsync(async () => (int)(await SendAsync("GET queues/%2F/jobs.eu", 200))["messages"]! == 1);

        var page = await SendAsync("GET queues/%2F?page=1&use_regex=true&pagination=false&name=%5EJOBS&page_size=100", 200);
        Assert.Equal(1, (int)page["page_count"]!);
        Assert.Equal(["jobs.eu", "jobs.us"], page["items"]!.AsArray().Select(each => $"{each!["name"]}"));
        Assert.Equal(
            """[{"name":"jobs.eu","message_stats":{"publish":1}}]""",
            (await SendAsync("GET queues?page=1&page_size=1&sort=messages&sort_reverse=true&columns=name,message_stats.publish", 200))
            ["items"]!.ToJsonString());
        await SendAsync("GET queues?page=1&use_regex=true&name=(", 400);
        await SendAsync("GET queues/%2F/missing", 404);
        Assert.Contains("actorbroker users", $"{(await SendAsync("GET users", 404))["reason"]}", StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_autoscaler_gets_an_error_instead_of_zero_for_a_queue_without_a_leader()
    {
        await using var cluster = await Queues.QueueIsolationTests.StartAsync();
        await ServeAsync(cluster[1]);
        foreach (var name in new[] { "jobs.up", "jobs.down" }) await SendAsync($"PUT queues/%2F/{name}", 201, """{"durable":true}""");
        var lost = cluster.ControllerId() == 3 ? 2 : 3;
        await cluster[1].Host.Controller.AskAsync(
            new ControllerCommand.AlterReassignments([new(new("jobs.down", 0), [new(lost)]), new(new("jobs.up", 0), [new(1)])]),
            BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Topic("jobs.down")!.ReplicationFactor + image.Topic("jobs.up")!.ReplicationFactor == 2);
        await cluster.CrashAsync(lost);
        await cluster.UntilAsync(image => image.Partition(new("jobs.down", 0))!.Leader.IsNone);
        await UntilAsync(async () => (await SendAsync("GET queues/%2F/jobs.up?disable_stats=true", 200))["messages"] is not null);

        const string Matching = "GET queues/%2F?page=1&use_regex=true&pagination=false&page_size=100&name=";
        Assert.Contains("'jobs.down'", $"{(await SendAsync(Matching + "%5Ejobs", 503))["reason"]}", StringComparison.Ordinal);
        await SendAsync("GET queues/%2F/jobs.down", 503);
        Assert.Equal(0, (int)(await SendAsync(Matching + "up%24", 200))["items"]![0]!["messages"]!);
        await SendAsync(Matching + "%5Ejobs&disable_stats=true", 200);
        Assert.Equal(["down", "running"], (await SendAsync("GET queues", 200)).AsArray().Select(each => $"{each!["state"]}"));
    }

    [Fact]
    public async Task With_ACLs_an_import_creates_what_its_user_may_declare_and_reports_the_rest()
    {
        await StartAsync(WithAcls);
        var topics = new Acl(
            AclResourceType.Topic, "shop--", AclPatternType.Prefixed, "User:alice", "*", AclOperation.All, AclPermission.Allow);
        await _broker.Host.Controller.AskAsync(new ControllerCommand.CreateAcls([topics]), TimeSpan.FromMinutes(1));
        var file = Definitions.Replace("a/b", "shop", StringComparison.Ordinal)
            .Replace("\"queues\": [", "\"queues\": [{ \"name\": \"vault\", \"vhost\": \"bank\" },", StringComparison.Ordinal);

        LogIn("alice");
        var partial = await SendAsync("POST definitions", 400, file);
        Assert.Equal(["alice", "limit", "vault"], partial["not_imported"]!.AsArray().Select(each => $"{each!["name"]}").Order());
        Assert.Equal(4, (int)partial["created"]!);

        LogIn("admin");
        var rest = await SendAsync("POST definitions", 200, file);
        Assert.Equal((2, 4), ((int)rest["created"]!, (int)rest["unchanged"]!));
    }

    [Fact]
    public async Task A_user_has_the_permissions_of_an_AMQP_client_and_changes_are_audited()
    {
        await StartAsync(WithAcls);
        var topics = new Acl(
            AclResourceType.Topic, "shop--", AclPatternType.Prefixed, "User:alice", "*", AclOperation.All, AclPermission.Allow);
        var group = topics with { ResourceType = AclResourceType.Group, ResourceName = "queue-shop--q" };
        await _broker.Host.Controller.AskAsync(new ControllerCommand.CreateAcls([topics, group]), TimeSpan.FromMinutes(1));
        await SendAsync("GET queues", 401);
        LogIn("admin");
        await SendAsync("PUT queues/bank/q", 201, "{}");
        await _log.UntilAsync("User:admin at 127.0.0.1 sent PUT /api/queues/bank/q to the management API");

        LogIn("alice");
        await SendAsync("PUT queues/shop/q", 201, "{}");
        await SendAsync("PUT queues/shop/other", 201, "{}");
        await SendAsync("DELETE queues/shop/q/contents", 204);
        await _log.UntilAsync("purge of queue 'q' in vhost 'shop': done");
        const string Get = """{"count":1,"ackmode":"ack_requeue_true","encoding":"auto"}""";
        await SendAsync("POST queues/shop/q/get", 200, Get);
        await SendAsync("POST queues/shop/other/get", 401, Get);
        await SendAsync("POST queues/bank/q/get", 401, Get);
        await SendAsync("PUT queues/bank/new", 401, "{}");
        await SendAsync("DELETE queues/bank/q", 401);
        await SendAsync("DELETE queues/bank/q/contents", 401);
        await SendAsync("POST bindings/bank/e/amq.fanout/q/q", 401, "{}");
        await SendAsync("POST exchanges/bank/amq.default/publish", 401, """{"routing_key":"q","payload":"","payload_encoding":"string"}""");
        await SendAsync("GET connections", 401);
        await SendAsync("GET queues/bank/q", 404);
        foreach (var list in new[] { "queues", "bindings", "vhosts", "definitions", "overview" })
            Assert.DoesNotContain("bank", (await SendAsync($"GET {list}", 200)).ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_commands_and_the_metrics_use_the_names_of_AMQP()
    {
        await StartAsync();
        Assert.Matches(@"warning +users +- +alice[\s\S]*Created: 5,", await RunAsync("definitions import -", Definitions));
        await RunAsync("queues declare Shop:Error --vhost a/b --argument x-max-length=10");
        await RunAsync("queues publish Shop:Error --vhost a/b --header tenant=7 --property delivery_mode=2", "hello");
        await RunAsync("queues publish typo --payload lost", exit: 1);
        Assert.Matches("""Shop:Error +false +\{"headers":\{"tenant":"7"\},"delivery_mode":2\} hello""", await PeekAsync("Shop:Error"));
        Assert.StartsWith("Moved 1 ", await RunAsync("queues move Shop:Error Shop:Shipping --vhost a/b"), StringComparison.Ordinal);
        Assert.EndsWith("hello", await PeekAsync("Shop:Shipping"), StringComparison.Ordinal);
        Assert.Matches(@"Shop:Error +a/b +durable +\d+ +0 +0 .*\nShop:Shipping +a/b +durable +\d+ +1 +0 ", await RunAsync("queues list"));
        Assert.Matches("""files +- +\{"n":"7"\}""", await RunAsync("queues describe Shop:Shipping --vhost a/b"));
        await RunAsync("exchanges bind amq.topic queue:Shop:Error --key # --vhost a/b");
        await SendAsync("PUT exchanges/a%2Fb/Shop:Later", 201, """{"type":"x-delayed-message","arguments":{"x-delayed-type":"direct"}}""");
        const string Position = """
            actorbroker_position_lag{kind="queue",owner="Shop:Shipping (vhost a/b)",topic="Shop:Shipping (vhost a/b)",partition="0"}
            """;
        await Metrics.Scrape.ReadAsync(_http, Position);
        var shown = await RunAsync("exchanges list") + await RunAsync("definitions export") + await RunAsync("positions list");
        Assert.DoesNotMatch(Hash, shown + await _http.GetStringAsync("/metrics"));
        Assert.Matches(@"queue +Shop:Error \(vhost a/b\)", await RunAsync("topics list --kinds"));
        Assert.Contains("\"displayNames\":[\"Shop:Error (vhost a/b)\"]", await GroupsPageAsync(), StringComparison.Ordinal);
        Assert.Equal(1, (await Metrics.Scrape.ReadAsync(_http))["""actorbroker_queue_messages_ready{vhost="a/b",queue="Shop:Shipping"}"""]);

        using var amqp = await RawAmqp.OpenAsync(_broker);
        await RunAsync("connections close nobody", exit: 1);
        Assert.Matches(@"guest +/ +1 +running .* -> 127\.0\.0\.1:", await RunAsync("connections list"));
        Assert.StartsWith("Purged 1 ", await RunAsync("queues purge Shop:Shipping --vhost a/b"), StringComparison.Ordinal);
        await RunAsync("queues delete Shop:Shipping --vhost a/b");
        await RunAsync("queues delete Shop:Shipping --vhost a/b", exit: 1);

        Task<string> PeekAsync(string queue) => RunAsync($"queues peek {queue} --vhost a/b");

        async Task<string> GroupsPageAsync()
        {
            using var timeout = new CancellationTokenSource(BrokerCluster.MaxWait);
            using var events = new StreamReader(await _http.GetStreamAsync("/api/dashboard/live/groups?filter=Error", timeout.Token));
            while (await events.ReadLineAsync(timeout.Token) is { } line)
            {
                // The first pages have the queue, but not its topic yet.
                var hasQueue = line.Contains("\"queue:Shop:Error (vhost a/b)\"", StringComparison.Ordinal);
                if (hasQueue && !line.Contains("\"topics\":[]", StringComparison.Ordinal)) return line;
            }

            return "";
        }
    }

    private async Task StartAsync(params string[] configs)
    {
        var options = RawAmqp.Options(configs);
        options.Logging = _log;
        await ServeAsync(await EmbeddedBroker.StartAsync(options));
    }

    private async Task ServeAsync(EmbeddedBroker broker)
    {
        _broker = broker;
        _groups = new(_broker, _log);
        _server = WebServer.Start(_broker, _groups, new HostAndPort("127.0.0.1", 0), _log);
        // The server rejects a huge body by its announced length, so the client must not be in the middle of sending it.
        var handler = new SocketsHttpHandler { Expect100ContinueTimeout = TimeSpan.FromMinutes(1) };
        _http = new(handler) { BaseAddress = new((await _server.UrlAsync())!), DefaultRequestHeaders = { ExpectContinue = true } };
    }

    private void LogIn(string user) => _http.DefaultRequestHeaders.Authorization =
        new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:secret")));

    /// <param name="line">The method, and the path after <c>/api/</c>.</param>
    private async Task<JsonNode> SendAsync(string line, int status, string? body = null)
    {
        var parts = line.Split(' ');
        using var request = new HttpRequestMessage(new(parts[0]), $"/api/{parts[1]}");
        if (body is not null) request.Content = new StringContent(body);
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(status == (int)response.StatusCode, $"{line}: {(int)response.StatusCode} {text}");
        return JsonNode.Parse(text.Length == 0 ? "{}" : text)!;
    }

    private async Task<string> RunAsync(string command, string input = "", int exit = 0)
    {
        var (code, io) = await TestIo.RunAsync(input, [.. TestIo.Split(command), "--bootstrap-server", _broker.BootstrapServers]);
        Assert.True(code == exit, $"{command}: {io.Out}{io.Error}");
        return io.Out.Trim();
    }
}
