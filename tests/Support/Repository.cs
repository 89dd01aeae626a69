using System.Reflection;

namespace ActorBroker.Tests.Support;

/// <summary>Files of the repository from which these tests were built.</summary>
internal static class Repository
{
    private static readonly string _root = FindRoot();

    /// <summary>The executable, built with the same configuration as these tests.</summary>
    public static string Broker { get; } = Path.Combine(
        _root, "src", "ActorBroker.Server", "bin", Configuration(), "net11.0",
        OperatingSystem.IsWindows() ? "actorbroker.exe" : "actorbroker");

    public static string Clients { get; } = Path.Combine(_root, "tests", "Interop", "Scripts");

    /// <summary>The chaos test's program with ActorBroker.Client.</summary>
    public static string HistoryClient { get; } = TestProgram("Support", "HistoryClient");

    public static string AccountsSample { get; } = Path.Combine(
        _root, "docs", "samples", "Accounts", "bin", Configuration(), "net11.0", "Accounts.dll");

    /// <summary>The chaos test's program with stock Akka.Remote.</summary>
    public static string GatewayClient { get; } = TestProgram("Support", "GatewayClient");

    public static string License { get; } = Path.Combine(_root, "LICENSE");

    public static string LocalCluster { get; } = Path.Combine(_root, "ops", "local-cluster.sh");

    /// <summary>A script by Kafka's name, such as <c>kafka-topics.sh</c>.</summary>
    public static string Script(string name) => Path.Combine(_root, "ops", "bin", name);

    /// <summary>A page for operators, such as <c>backup.md</c>.</summary>
    public static string Page(string name) => Path.Combine(_root, "docs", "how-to", name);

    /// <summary>The page for users of other brokers.</summary>
    public static string OtherBrokers { get; } = Path.Combine(_root, "docs", "how-to", "from-other-brokers.md");

    /// <summary>The folder with the configuration for Prometheus.</summary>
    public static string Prometheus { get; } = Path.Combine(_root, "ops", "prometheus");

    public static string ClusterConfig { get; } = Path.Combine(_root, "hocon", "cluster.conf");

    /// <summary>The page about upgrades.</summary>
    public static string Upgrading { get; } = Path.Combine(_root, "docs", "how-to", "upgrading.md");

    /// <summary>The full path of a file or folder.</summary>
    public static string PathOf(params string[] parts) => Path.Combine([_root, .. parts]);

    /// <summary>The assembly of the project in <c>tests/KIND/NAME</c>.</summary>
    public static string TestProgram(string kind, string name) =>
        PathOf("tests", kind, name, "bin", Configuration(), "net11.0", $"ActorBroker.Tests.{kind}.{name}.dll");

    private static string Configuration() =>
        typeof(Repository).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "ActorBroker.sln"))) return folder.FullName;
        throw new DirectoryNotFoundException($"no ActorBroker.sln above {AppContext.BaseDirectory}");
    }
}
