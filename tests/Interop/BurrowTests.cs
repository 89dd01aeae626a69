using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>LinkedIn's lag monitor Burrow, with the configuration in docs/how-to/kafka-eagle.md. It computes lag by itself, from
/// ListOffsets and the records of <c>__consumer_offsets</c>.</summary>
public sealed partial class BurrowTests : IDisposable
{
    private const string Burrow = "/usr/bin/Burrow";

    /// <summary>Debian's Burrow stores a lock of its own in ZooKeeper, and does not start without one. The broker never sees it.</summary>
    private const string ZooKeeper = "/usr/share/java/zookeeper.jar";

    private readonly TempFolder _folder = new();
    private readonly int _zooKeeperPort = Ports.Free();
    private readonly int _httpPort = Ports.Free();
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task Burrow_reports_the_lag_of_a_known_workload()
    {
        Skip.IfNot(File.Exists(Burrow) && File.Exists(ZooKeeper), "burrow or libzookeeper-java is not installed");
        Skip.If(new Kcat().Missing is not null, "kcat is not installed");
        await using var zooKeeper = await StartZooKeeperAsync();
        await using var broker = await BrokerProcess.StartAsync(_folder["data"], "offsets.topic.num.partitions=3");
        await RunAsync("topics create orders --partitions 2");
        await ProduceAsync(partition: 0, count: 100);
        await ProduceAsync(partition: 1, count: 50);
        await RunAsync("groups reset-offsets billing --topic orders:0 --to-offset 30 --execute");
        await RunAsync("groups reset-offsets billing --topic orders:1 --to-offset 45 --execute");
        // This group has the classic protocol, and reads everything.
        await ChildProcess.RunAsync("kcat", ["-b", broker.Bootstrap, "-G", "audit", "-X", "auto.offset.reset=earliest", "-e", "orders"]);

        await UntilAsync(IsZooKeeperServingAsync);
        await using var burrow = await StartBurrowAsync(broker.Bootstrap);
        await ExpectLagAsync(burrow, "billing", 70, 5);
        await ExpectLagAsync(burrow, "audit", 0, 0);

        await ProduceAsync(partition: 1, count: 200);
        await ExpectLagAsync(burrow, "billing", 70, 205);
        await ExpectLagAsync(burrow, "audit", 0, 200);

        // This member has the consumer protocol (KIP-848).
        await RunAsync("consume orders --group billing --max-messages 275");
        await ExpectLagAsync(burrow, "billing", 0, 0);
        Assert.DoesNotContain("an invalid request from client", broker.Log, StringComparison.Ordinal);

        Task ProduceAsync(int partition, int count) => RunAsync($"produce orders --partition {partition}", Enumerable.Repeat("x", count));

        Task RunAsync(string command, IEnumerable<string>? input = null) =>
            ChildProcess.RunAsync(Repository.Broker, [.. command.Split(' '), "-b", broker.Bootstrap], input);
    }

    private async Task ExpectLagAsync(ChildProcess burrow, string group, params long[] expected)
    {
        long[] lags = [];
        try
        {
            await UntilAsync(async () =>
            {
                lags = await LagsAsync(group);
                return burrow.HasExited || lags.SequenceEqual(expected);
            });
        }
        catch (TimeoutException)
        {
            // The assertion below has the better message.
        }
        Assert.True(
            lags.SequenceEqual(expected),
            $"Burrow reports the lags [{string.Join(", ", lags)}] for '{group}', not [{string.Join(", ", expected)}]: {burrow.Errors}");
    }

    /// <returns>The lag of each partition; empty while Burrow is starting or does not know the group.</returns>
    private async Task<long[]> LagsAsync(string group)
    {
        try
        {
            var lag = await _http.GetFromJsonAsync<JsonElement>($"http://127.0.0.1:{_httpPort}/v3/kafka/local/consumer/{group}/lag");
            var partitions = lag.GetProperty("status").GetProperty("partitions").EnumerateArray();
            return [.. partitions.OrderBy(p => p.GetProperty("partition").GetInt32()).Select(p => p.GetProperty("current_lag").GetInt64())];
        }
        catch (HttpRequestException)
        {
            return [];
        }
    }

    private async Task<ChildProcess> StartBurrowAsync(string bootstrap)
    {
        var page = await File.ReadAllTextAsync(Repository.PathOf("docs", "how-to", "kafka-eagle.md"));
        var config = TomlBlock().Match(page).Groups[1].Value
            .Replace("127.0.0.1:9092", bootstrap, StringComparison.Ordinal)
            .Replace("127.0.0.1:2181", $"127.0.0.1:{_zooKeeperPort}", StringComparison.Ordinal)
            .Replace("127.0.0.1:8000", $"127.0.0.1:{_httpPort}", StringComparison.Ordinal)
            .Replace("offset-refresh = 10", "offset-refresh = 1", StringComparison.Ordinal);
        await File.WriteAllTextAsync(_folder["burrow.toml"], $"""
            {config}
            [general]
            pidfile = "{_folder["burrow.pid"]}"

            [evaluator.default]
            class-name = "caching"
            expire-cache = 1
            """);
        // Burrow logs to standard output, and a failed test shows standard error.
        return ChildProcess.Start("sh", ["-c", "exec \"$0\" --config-dir \"$1\" >&2", Burrow, _folder.FullName]);
    }

    private async Task<ChildProcess> StartZooKeeperAsync()
    {
        await File.WriteAllTextAsync(_folder["zoo.cfg"], $"""
            dataDir={_folder["zookeeper"]}
            clientPortAddress=127.0.0.1
            clientPort={_zooKeeperPort}
            admin.enableServer=false
            preAllocSize=64
            """);
        const string MainClass = "org.apache.zookeeper.server.ZooKeeperServerMain";
        return ChildProcess.Start("java", ["-Xmx64m", "-XX:TieredStopAtLevel=1", "-cp", ZooKeeper, MainClass, _folder["zoo.cfg"]]);
    }

    private async Task<bool> IsZooKeeperServingAsync()
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, _zooKeeperPort);
            await client.GetStream().WriteAsync("srvr"u8.ToArray());
            using var reader = new StreamReader(client.GetStream());
            return (await reader.ReadToEndAsync().WaitAsync(ChildProcess.MaxWait)).Contains("Mode: standalone", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return false; // The server is still starting.
        }
    }

    [GeneratedRegex("```toml\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex TomlBlock();
}
