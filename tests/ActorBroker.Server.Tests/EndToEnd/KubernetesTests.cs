using ActorBroker.Server.Tests.Support;

namespace ActorBroker.Server.Tests.EndToEnd;

/// <summary>Brokers with hocon/kubernetes.conf, each at its own address like a pod.</summary>
public sealed class KubernetesTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private readonly string _folder = Directory.CreateTempSubdirectory("pods").FullName;
    private readonly FakeKubernetes _kubernetes = new();
    private readonly int _port = Ports.Free(2);
    private readonly List<EmbeddedBroker> _running = [];

    public Task InitializeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Pods_find_each_other_and_two_of_three_are_enough_to_start_again()
    {
        await StartAsync(0, 1, 2);
        Assert.Contains("/api/v1/namespaces/default/pods?labelSelector=app%3Dactorbroker", _kubernetes.LastRequest, StringComparison.Ordinal);
        Assert.Contains("Bearer token-of-the-pod", _kubernetes.LastRequest, StringComparison.Ordinal);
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
        await _kubernetes.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartAsync(params int[] pods)
    {
        _kubernetes.Pods = ([.. pods.Select(AddressOf)], _port + 1);
        _running.AddRange(await Task.WhenAll(pods.Select(StartAsync)).WaitAsync(Patience));
    }

    private Task<EmbeddedBroker> StartAsync(int pod) => EmbeddedBroker.StartAsync(new()
    {
        ConfigFile = Path.Combine(AppContext.BaseDirectory, "hocon", "kubernetes.conf"),
        DataDirectory = Path.Combine(_folder, $"{pod}"),
        Configs = new Dictionary<string, string?>(_kubernetes.Configs)
        {
            ["broker.id"] = $"{pod}",
            ["controller.quorum.voters"] = string.Join(",", Enumerable.Range(0, 3).Select(i => $"{i}@{AddressOf(i)}:{_port}")),
            ["akka.remote.dot-netty.tcp.hostname"] = $"\"{AddressOf(pod)}\"",
            ["akka.remote.dot-netty.tcp.bind-hostname"] = $"\"{AddressOf(pod)}\"",
            ["akka.remote.dot-netty.tcp.port"] = $"{_port}",
            ["akka.management.http.hostname"] = $"\"{AddressOf(pod)}\"",
            ["akka.management.http.port"] = $"{_port + 1}",
            // Shorter than in a real cluster.
            ["akka.management.cluster.bootstrap.contact-point.probe-interval"] = "500ms",
            ["akka.management.cluster.bootstrap.contact-point-discovery.stable-margin"] = "1s",
            ["broker.session.timeout.ms"] = "60000",
        },
    });

    private async Task StopAsync()
    {
        foreach (var broker in _running) await broker.DisposeAsync();
        _running.Clear();
    }

    private static string AddressOf(int pod) => $"127.0.0.{pod + 1}";
}
