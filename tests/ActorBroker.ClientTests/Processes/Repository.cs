namespace ActorBroker.ClientTests.Processes;

/// <summary>Files of the repository from which these tests were built.</summary>
internal static class Repository
{
    private static readonly string _root = FindRoot();

    /// <summary>The executable, built with the same configuration as these tests.</summary>
    public static string Broker { get; } = Path.Combine(
        _root, "src", "ActorBroker.Server", "bin", Configuration(), "net10.0", "actorbroker");

    public static string Clients { get; } = Path.Combine(_root, "tests", "ActorBroker.ClientTests", "clients");

    /// <summary>The chaos test's program with ActorBroker.Client.</summary>
    public static string HistoryClient { get; } = Path.Combine(
        _root, "tests", "ActorBroker.HistoryClient", "bin", Configuration(), "net10.0", "ActorBroker.HistoryClient.dll");

    public static string AccountsSample { get; } = Path.Combine(
        _root, "docs", "samples", "Accounts", "bin", Configuration(), "net10.0", "Accounts.dll");

    /// <summary>The chaos test's program with stock Akka.Remote.</summary>
    public static string GatewayClient { get; } = Path.Combine(
        _root, "tests", "ActorBroker.GatewayClient", "bin", Configuration(), "net10.0", "ActorBroker.GatewayClient.dll");

    public static string License { get; } = Path.Combine(_root, "LICENSE");

    public static string LocalCluster { get; } = Path.Combine(_root, "ops", "local-cluster.sh");

    /// <summary>A script by Kafka's name, such as <c>kafka-topics.sh</c>.</summary>
    public static string Script(string name) => Path.Combine(_root, "ops", "bin", name);

    /// <summary>A page for operators, such as <c>backup.md</c>.</summary>
    public static string Page(string name) => Path.Combine(_root, "ops", name);

    /// <summary>The page for users of other brokers.</summary>
    public static string OtherBrokers { get; } = Path.Combine(_root, "ops", "from-other-brokers.md");

    /// <summary>The folder with the configuration for Prometheus.</summary>
    public static string Prometheus { get; } = Path.Combine(_root, "ops", "prometheus");

    public static string ClusterConfig { get; } = Path.Combine(_root, "hocon", "cluster.conf");

    /// <summary>The page about upgrades.</summary>
    public static string Upgrading { get; } = Path.Combine(_root, "ops", "upgrading.md");

    /// <summary>The folder with the executable of the last release. The first call on a machine builds it.</summary>
    public static async Task<string> LastReleaseAsync()
    {
        await using var script = ChildProcess.Start(Path.Combine(_root, ".ci", "last-release"), []);
        Assert.True(await script.ExitAsync(TimeSpan.FromMinutes(10)) == 0, script.Errors);
        return (await script.NextLineAsync())!;
    }

    private static string Configuration() =>
        AppContext.BaseDirectory.Contains("/Debug/", StringComparison.Ordinal) ? "Debug" : "Release";

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "ActorBroker.sln"))) return folder.FullName;
        throw new DirectoryNotFoundException($"no ActorBroker.sln above {AppContext.BaseDirectory}");
    }
}
