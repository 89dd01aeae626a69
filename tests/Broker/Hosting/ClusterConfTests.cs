using System.Globalization;
using ActorBroker.Configuration;
using ActorBroker.Core.Configs;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using Akka.Configuration;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>The effective settings of a broker that starts with hocon/cluster.conf. A setting that Akka ignores would make a failover
/// slower, or split the cluster.</summary>
public sealed class ClusterConfTests : IAsyncLifetime
{
    // Both are set before each test.
    private EmbeddedBroker _broker = null!;
    private BrokerOptions _options = null!;

    private Config Running => _broker.System.Settings.Config;

    public async Task InitializeAsync()
    {
        var node = $"127.0.0.1:{Ports.Free()}";
        // The settings that differ between brokers, as on the command line.
        _options = OptionsLoader.Load(Repository.PathOf("hocon", "cluster.conf"), new Dictionary<string, string?>
        {
            ["listeners"] = "PLAINTEXT://127.0.0.1:0",
            ["controller.quorum.voters"] = $"1@{node}",
            ["akka.remote.dot-netty.tcp.port"] = node.Split(':')[1],
        });
        var environment = BrokerEnvironment.Real(new InMemoryFileSystem(TimeProvider.System));
        _broker = await EmbeddedBroker.StartAsync(_options, environment).WaitAsync(BrokerCluster.MaxWait);
    }

    public async Task DisposeAsync() => await _broker.DisposeAsync();

    [Fact]
    public void The_settings_of_a_cluster_are_those_of_the_documentation()
    {
        foreach (var (key, ms) in new[]
        {
            ("failure-detector.heartbeat-interval", 1000),
            ("failure-detector.expected-response-after", 500),
            ("failure-detector.acceptable-heartbeat-pause", 1000),
            ("unreachable-nodes-reaper-interval", 200),
            ("gossip-interval", 500),
            ("leader-actions-interval", 200),
            ("down-removal-margin", 1),
        }) Assert.Equal((key, ms), (key, Running.GetTimeSpan($"akka.cluster.{key}").TotalMilliseconds));
        foreach (var (key, text) in new[]
        {
            ("actor.provider", "cluster"),
            ("cluster.failure-detector.implementation-class", "Akka.Remote.DeadlineFailureDetector, Akka.Remote"),
            ("cluster.downing-provider-class", "Akka.Cluster.NoDowning, Akka.Cluster"),
            ("coordinated-shutdown.run-by-clr-shutdown-hook", "off"),
        }) Assert.Equal((key, text), (key, Running.GetString($"akka.{key}")));
        Assert.Equal(["broker-1"], Running.GetStringList("akka.cluster.roles").Order(StringComparer.Ordinal));
        Assert.Equal(4 << 20, Running.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size"));
        Assert.Equal(TimeSpan.FromSeconds(30), Running.GetTimeSpan("akka.coordinated-shutdown.phases.before-service-unbind.timeout"));
        Assert.Equal(TimeSpan.FromMinutes(5), Running.GetTimeSpan("akka.coordinated-shutdown.phases.service-stop.timeout"));
    }

    [Fact]
    public void The_README_has_the_duration_of_a_failover()
    {
        var readme = File.ReadAllText(Repository.PathOf("docs", "explanation", "cluster.md"));
        var cluster = _options.Cluster;
        AssertHas($"| {Seconds(cluster.SessionTimeout)} without a heartbeat");
        AssertHas($"| {Seconds(cluster.SessionTimeout + BrokerConfigs.ReplicaFetchWaitMax.Of(_options.Settings))} without a fetch");

        void AssertHas(string text) => Assert.Contains(text, readme, StringComparison.Ordinal);
    }

    private static string Seconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds} s");
}
