using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>Brokers with hocon/kubernetes.conf, each at its own address like a pod.</summary>
[Trait("Category", "Slow")]
public sealed class KubernetesTests : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(120);

    private readonly string _folder = Directory.CreateTempSubdirectory("pods").FullName;
    private readonly int _firstPort = Ports.Free(3);
    private readonly List<EmbeddedBroker> _running = [];

    public Task InitializeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Pods_find_each_other_and_two_of_three_are_enough_to_start_again()
    {
        await StartAsync(0, 1, 2);
        var made = await TestIo.RunAsync(
            "", "topics", "create", "--topic", "t", "--replication-factor", "3", "--bootstrap-server", _running[0].BootstrapServers);
        Assert.Equal(0, made.Exit);
        await StopAsync();

        await StartAsync(1, 2);
        var (_, listed) = await TestIo.RunAsync("", "topics", "list", "--bootstrap-server", _running[0].BootstrapServers);
        Assert.Equal(["t"], listed.Lines);
    }

    public async Task DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartAsync(params int[] pods)
    {
        _running.AddRange(await Task.WhenAll(pods.Select(StartAsync)).WaitAsync(MaxWait));
    }

    private Task<EmbeddedBroker> StartAsync(int pod) => EmbeddedBroker.StartAsync(new()
    {
        ConfigFile = Path.Combine(AppContext.BaseDirectory, "hocon", "kubernetes.conf"),
        DataDirectory = Path.Combine(_folder, $"{pod}"),
        Configs = new Dictionary<string, string?>
        {
            ["broker.id"] = $"{pod}",
            ["controller.quorum.voters"] = string.Join(",", Enumerable.Range(0, 3).Select(i => $"{i}@{AddressOf(i)}:{PortOf(i)}")),
            ["akka.remote.dot-netty.tcp.hostname"] = $"\"{AddressOf(pod)}\"",
            ["akka.remote.dot-netty.tcp.bind-hostname"] = $"\"{AddressOf(pod)}\"",
            ["akka.remote.dot-netty.tcp.port"] = $"{PortOf(pod)}",
            ["broker.session.timeout.ms"] = "60000",
        },
    });

    private async Task StopAsync()
    {
        foreach (var broker in _running) await broker.DisposeAsync();
        _running.Clear();
    }

    /// <summary>macOS has only one IPv4 loopback address, so the pods use different ports there instead.</summary>
    private static string AddressOf(int pod) => OperatingSystem.IsMacOS() ? "127.0.0.1" : $"127.0.0.{pod + 1}";

    private int PortOf(int pod) => OperatingSystem.IsMacOS() ? _firstPort + pod : _firstPort;
}
