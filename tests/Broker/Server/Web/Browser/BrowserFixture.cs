using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActorBroker.Client.Connections;
using ActorBroker.Journal.Files;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Metrics;
using ActorBroker.Streams;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Support;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Playwright;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

[CollectionDefinition(nameof(BrowserFixture))]
public sealed class BrowserTests : ICollectionFixture<BrowserFixture>;

/// <summary>Tests that would disturb others. They run alone, and each class gets a cluster of its own.</summary>
[CollectionDefinition(nameof(IsolatedBrowserTests), DisableParallelization = true)]
public sealed class IsolatedBrowserTests : IClassFixture<BrowserFixture>;

/// <summary>Debian's Chromium, and three brokers with authentication and ACLs that hold something for every page. The user admin has all
/// permissions, and alice has none until a test adds them.</summary>
public sealed class BrowserFixture : IAsyncLifetime
{
    public const string Script = "<img src=x onerror='document.title=1'>";

    private const string Chromium = "/usr/bin/chromium";
    private const float TimeoutMs = 90_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("browser");
    private readonly Stack<IAsyncDisposable> _running = [];
    private IPlaywright? _playwright;
    private IBrowser? _browser;
    private string _url = "";
    private string _readOnlyUrl = "";

    /// <summary>Broker 4 runs only if a test starts it.</summary>
    internal BrokerCluster Cluster { get; } = new(
        4, voters: 3, BrokerCluster.NoBrokerCrashes,
        ("listeners", "SASL_PLAINTEXT://127.0.0.1:0,AMQP://127.0.0.1:0,SASL_AKKA://127.0.0.1:0"),
        ("listener.security.protocol.map", "HTTP:SASL_PLAINTEXT"), ("sasl.users.admin", "secret"), ("sasl.users.alice", "secret"),
        ("sasl.users.broker", "between"), ("sasl.inter.broker.username", "broker"), ("authorizer.class.name", "acls"),
        ("sasl.users.scanner", "secret"), ("super.users", "User:admin;User:broker;User:scanner"),
        ("default.replication.factor", "3"), ("offsets.topic.num.partitions", "3"),
        ("group.initial.rebalance.delay.ms", "0"), ("monitor.interval.ms", "2000"), ("sinks.http.allowed.origins", WebFixture.DeadServer),
        ("mirror.allowed.hosts", "127.0.0.1"));

    public async Task InitializeAsync()
    {
        if (!File.Exists(Chromium)) return;
        Cluster.Configs["alarms.webhook.url"] = await StartWebhookAsync();
        _running.Push(Cluster);
        List<Task> starts = [Cluster.StartOneAsync(1), Cluster.StartOneAsync(2)];
        Cluster.Configs["http.read.only"] = "true";
        starts.Add(Cluster.StartOneAsync(3));
        await Task.WhenAll(starts).WaitAsync(BrokerCluster.MaxWait);
        _url = await ServeAsync(Cluster[1]);
        _readOnlyUrl = await ServeAsync(Cluster[3]);
        await FillAsync();

        _playwright = await Playwright.CreateAsync();
        Assertions.SetDefaultExpectTimeout(TimeoutMs);
        _browser = await _playwright.Chromium.LaunchAsync(
            new() { ExecutablePath = Chromium, Args = ["--no-sandbox"], Timeout = TimeoutMs });
        _running.Push(_browser);
    }

    /// <summary>Skips the test unless the cluster runs.</summary>
    public static void Require() => Skip.IfNot(File.Exists(Chromium), "chromium is not installed");

    internal async Task<Visit> OpenAsync(string address, string user = "admin", bool isPhone = false, bool isReadOnly = false)
    {
        Require();
        var context = await _browser!.NewContextAsync(new()
        {
            BaseURL = isReadOnly ? _readOnlyUrl : _url,
            HttpCredentials = new() { Username = user, Password = "secret" },
            ViewportSize = isPhone ? new() { Width = 390, Height = 800 } : new() { Width = 1360, Height = 860 },
            ColorScheme = isPhone ? ColorScheme.Dark : ColorScheme.Light,
        });
        context.SetDefaultTimeout(TimeoutMs);
        var page = await context.NewPageAsync();
        var errors = new ConcurrentQueue<string>();
        page.Console += (_, message) =>
        {
            if (message.Type == "error") errors.Enqueue(message.Text);
        };
        page.PageError += (_, error) => errors.Enqueue(error);
        await page.GotoAsync("/" + address);
        return new(page, errors);
    }

    /// <summary>Runs a command, which must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string line, string input = "", params string[] more)
    {
        var (exit, io) = await TryRunAsync("admin", [.. TestIo.Split(line), .. more], input);
        Assert.True(exit == 0, $"{line}: {io.Error}");
        return io.Out;
    }

    internal async Task<(int Exit, TestIo Io)> TryRunAsync(string user, string[] arguments, string input = "")
    {
        Require();
        var file = Path.Combine(_folder.FullName, $"{Guid.NewGuid():N}.properties");
        await File.WriteAllTextAsync(file, $"security.protocol=SASL_PLAINTEXT\nsasl.username={user}\nsasl.password=secret");
        return await TestIo.RunAsync(input, [.. arguments, "-b", Cluster[1].BootstrapServers, "--command-config", file]);
    }

    internal KafkaClient ClientOf(string user, string clientId) => new(new(new ActorBroker.Client.ClientSettings
    {
        ["bootstrap.servers"] = Cluster[2].BootstrapServers,
        ["client.id"] = clientId,
        ["security.protocol"] = "SASL_PLAINTEXT",
        ["sasl.username"] = user,
        ["sasl.password"] = "secret",
    }));

    public async Task<JsonNode> QueryAsync(string line) => JsonNode.Parse(await RunAsync($"{line} --json"))!;

    /// <summary>Returns the values of all records of a topic, sorted.</summary>
    public async Task<string[]> ValuesAsync(string topic) =>
    [
        .. (await RunAsync($"search {topic} --json")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => $"{JsonNode.Parse(line)!["value"]}").Order(StringComparer.Ordinal),
    ];

    public Task ProduceAsync(string topic, IEnumerable<JsonObject> records) =>
        RunAsync($"produce {topic} --input-format json", string.Join('\n', records.Select(record => record.ToJsonString())));

    /// <summary>Overwrites a byte of a value in a broker's first segment of partition 0.</summary>
    public void Corrupt(int broker, string topic, ReadOnlySpan<byte> value)
    {
        var disk = Cluster.DiskOf(broker);
        var path = $"data/{topic}-0/{0:D20}.log";
        using var file = disk.Open(path, LogFileMode.OpenExisting);
        file.Write("?"u8, WholeFile.Read(disk, path).AsSpan().IndexOf(value));
    }

    public static JsonArray Headers(params (string Key, string Value)[] headers) =>
        [.. headers.Select(header => new JsonObject { ["key"] = header.Key, ["value"] = header.Value })];

    /// <summary>Returns a dead letter as a .NET worker writes it.</summary>
    public static JsonObject DeadLetterOf(string origin, int offset, string value, string exception, string message) => new()
    {
        ["key"] = $"order-{offset}",
        ["value"] = value,
        ["headers"] = Headers(
            (ActorBroker.Client.DeadLetterHeaders.Topic, origin), (ActorBroker.Client.DeadLetterHeaders.Partition, "0"),
            (ActorBroker.Client.DeadLetterHeaders.Offset, $"{offset}"), (ActorBroker.Client.DeadLetterHeaders.Group, "billing"),
            (ActorBroker.Client.DeadLetterHeaders.Reason, "failed"), (ActorBroker.Client.DeadLetterHeaders.ExceptionType, exception),
            (ActorBroker.Client.DeadLetterHeaders.ExceptionMessage, message)),
    };

    public async Task DisposeAsync()
    {
        while (_running.TryPop(out var part)) await part.DisposeAsync();
        _playwright?.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <returns>The URL of a webhook that accepts every notification.</returns>
    private async Task<string> StartWebhookAsync()
    {
        var receiver = LoopbackHttp.Create(_ => Task.CompletedTask);
        _running.Push(receiver);
        await receiver.StartAsync();
        return $"{receiver.Urls.Single()}/hook";
    }

    private async Task<string> ServeAsync(EmbeddedBroker broker)
    {
        var logging = NullLoggerFactory.Instance;
        var metrics = new GroupMetrics(broker, logging);
        var monitor = ClusterMonitor.Start(broker, _folder.CreateSubdirectory($"{broker.Id}").FullName, logging)!;
        var server = WebServer.Start(broker, metrics, new HostAndPort("127.0.0.1", 0), logging, monitor);
        foreach (var part in (IAsyncDisposable[])[metrics, monitor, server]) _running.Push(part);
        return (await server.UrlAsync())!;
    }

    private async Task FillAsync()
    {
        var oldMs = DateTimeOffset.UtcNow.AddMinutes(-10).ToUnixTimeMilliseconds();
        await RunAsync("topics create orders --partitions 3 --config retention.ms=86400000");
        await ProduceAsync("orders", Enumerable.Range(4650, 120).Select(id => new JsonObject
        {
            ["key"] = $"order-{id}",
            ["value"] = $$"""{"id":{{id}},"customer":"c-{{id % 7}}","lines":[{"sku":"A-{{id % 13}}","quantity":2}]}""",
            ["headers"] = Headers(("source", "web")),
            ["partition"] = id % 3,
            ["timestamp"] = oldMs + id - 4650,
        }));
        await RunAsync("topics create hostile --partitions 1");
        await ProduceAsync("hostile", [new() { ["key"] = Script, ["value"] = Script, ["headers"] = Headers((Script, Script)) }]);
        await RunAsync("groups reset-offsets billing --topic orders --to-offset 10 --execute");
        await RunAsync("groups reset-offsets shipping --topic orders --to-latest --execute");
        await RunAsync("groups reset-offsets --topic orders:0 --to-earliest --execute", "", Script);

        await RunAsync("queues declare mails");
        await RunAsync("queues declare", "", Script);
        await RunAsync("queues publish mails --payload", "", Script);
        await RunAsync("exchanges create sales --type topic");
        await RunAsync("exchanges bind sales queue:mails --key *.paid");
        await RunAsync("topics create orders-dlq --partitions 1");
        await ProduceAsync("orders-dlq",
        [
            DeadLetterOf("orders", 7, """{"id":4671,"total":"ten"}""", "System.FormatException", "'ten' is not a number"),
            DeadLetterOf("orders", 9, Script, "System.TimeoutException", Script),
        ]);
        await RunAsync($"sinks create archive --topic orders --url {WebFixture.DeadServer}");
        await RunAsync("topics create reminders --partitions 1 --config delivery.delay.ms=3600000");
        await RunAsync("produce reminders", "call back\nsend invoice\n");
        await RunAsync("users set bob --password secret");
        await RunAsync("acls add --allow-principal User:bob --consumer --topic orders --group billing");
        await RunAsync("quotas alter --user bob --add consumer_byte_rate=1048576");
        await TryRunAsync("alice", ["topics", "create", "forbidden"]);
        await RunStreamsAsync();
    }

    private async Task RunStreamsAsync()
    {
        await RunAsync("topics create visits --partitions 1");
        await RunAsync("produce visits --key home", "first\n");
        var topology = new Topology("shop");
        var counts = topology.Stream<string>("visits").Count("counts");
        var system = ActorSystem.Create("shop", $$"""
            akka.loglevel = OFF
            actorbroker.client {
              bootstrap.servers = "{{Cluster[1].BootstrapServers}}"
              security.protocol = SASL_PLAINTEXT, sasl.username = admin, sasl.password = secret
            }
            """);
        try
        {
            await using var running = await topology.StartAsync(system, new(_folder.CreateSubdirectory("streams").FullName));
            await UntilAsync(async () => await running.AskAsync(counts, "home") == 1);
        }
        finally
        {
            await system.Terminate();
        }
    }
}
