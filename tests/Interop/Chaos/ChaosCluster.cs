using ActorBroker.Tests.Interop.Chaos.Network;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>
/// A cluster of three processes with <c>hocon/cluster.conf</c>. Each has its own small disk, and other brokers connect to it through
/// relays that can block a direction. With <c>ACTORBROKER_CHAOS_NETWORK=namespaces</c>, each has a network of its own instead.
/// </summary>
internal sealed class ChaosCluster : IAsyncDisposable
{
    private const int Count = 3;
    private const string ControllerStarts = "Controller starting at metadata version";
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(250);
    private readonly IReadOnlyDictionary<int, ChaosNode> _nodes;
    private readonly BlockedLinks _blocked;
    private readonly Namespaces? _namespaces;

    private ChaosCluster(IReadOnlyDictionary<int, ChaosNode> nodes, BlockedLinks blocked, Namespaces? namespaces)
    {
        _nodes = nodes;
        _blocked = blocked;
        _namespaces = namespaces;
    }

    public string Bootstrap => string.Join(',', _nodes.Values.Select(node => node.Address));

    /// <summary>For clients that connect over Akka.Remote.</summary>
    public string AkkaBootstrap => string.Join(',', _nodes.Values.Select(node => node.AkkaAddress));

    public IReadOnlyList<int> Ids => [.. _nodes.Keys];

    public ChaosNode this[int id] => _nodes[id];

    public IReadOnlyCollection<ChaosNode> Nodes => [.. _nodes.Values];

    public static Task<ChaosCluster> StartAsync(TempFolder folder, params string[] settings) => StartAsync(release: null, folder, settings);

    /// <param name="release">The folder of another release, whose executable and cluster.conf the brokers use.</param>
    public static async Task<ChaosCluster> StartAsync(string? release, TempFolder folder, params string[] settings)
    {
        var blocked = new BlockedLinks();
        var namespaces = Environment.GetEnvironmentVariable("ACTORBROKER_CHAOS_NETWORK") == "namespaces" ? new Namespaces(Count) : null;
        try
        {
            return new ChaosCluster(await ChaosNode.StartAsync(Count, folder, blocked, namespaces, release, settings), blocked, namespaces);
        }
        catch
        {
            namespaces?.Dispose();
            throw;
        }
    }

    /// <inheritdoc cref="BlockedLinks.Set"/>
    public void Block(IEnumerable<(int From, int To)> links)
    {
        if (_namespaces is null) _blocked.Set(links);
        else _namespaces.Block(links);
    }

    public IEnumerable<int> Others(int id) => _nodes.Keys.Where(other => other != id);

    /// <summary>The broker that leads most partitions of the topic. Waits until the topic exists. All brokers must run.</summary>
    public async Task<int> LeaderAsync(string topic)
    {
        using var timeout = new CancellationTokenSource(ChildProcess.MaxWait);
        while (true)
        {
            var led = (await _nodes.Values.First().Probe.DescribeAsync()).Where(p => p.Topic == topic && !p.Leader.IsNone)
                .GroupBy(p => p.Leader.Value).MaxBy(led => led.Count());
            if (led is not null) return led.Key;
            await Task.Delay(_interval, timeout.Token);
        }
    }

    /// <summary>The broker whose log has the latest start of a controller. The lines begin with their time, so they are compared as
    /// text.</summary>
    public int Controller() => _nodes.MaxBy(
        node => node.Value.Process.Log.Split('\n')
            .LastOrDefault(line => line.Contains(ControllerStarts, StringComparison.Ordinal)),
        StringComparer.Ordinal).Key;

    /// <summary>Asserts that no process has ended by itself, and waits until each partition has a leader and all replicas in sync. The
    /// metadata of all brokers must say so, as those of one may be old.</summary>
    /// <exception cref="TimeoutException">Some partitions have no leader or are under-replicated.</exception>
    public async Task<IReadOnlyList<PartitionView>> HealAsync(TimeSpan deadline)
    {
        using var timeout = new CancellationTokenSource(deadline);
        using var timer = new PeriodicTimer(_interval);
        var seen = "No broker has answered";
        while (true)
        {
            Assert.All(
                _nodes.Values, node => Assert.False(node.Process.HasExited, $"The process of broker {node.Id} has ended by itself."));
            try
            {
                var views = await Task.WhenAll(_nodes.Values.Select(node => node.Probe.DescribeAsync()));
                if (views.All(IsInSync)) return views[0];
                seen = string.Join('\n', views.Select((view, i) => $"Metadata of broker {i + 1}:\n{string.Join('\n', view)}"));
            }
            catch (IOException e)
            {
                seen = e.Message;
            }
            try
            {
                await timer.WaitForNextTickAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                throw new TimeoutException($"Partitions are not in sync after {deadline}. {seen}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Values) await node.DisposeAsync();
        _namespaces?.Dispose();
    }

    private static bool IsInSync(IReadOnlyList<PartitionView> partitions) =>
        partitions.Count > 0 && partitions.All(p => !p.Leader.IsNone && p.Isr.Length == p.Replicas.Length);
}
