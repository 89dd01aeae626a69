using System.Diagnostics;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Connections;

namespace ActorBroker.Tests.Benchmarks.Cluster;

/// <summary>Brokers 1 to N, each in its own process. <c>ops/local-cluster.sh</c> runs them with the settings of
/// <c>hocon/cluster.conf</c> in a temporary folder.</summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    private const string ControllerStarts = "Controller starting at metadata version";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-cluster-");
    private readonly Dictionary<string, string> _environment = [];
    private readonly int _kafkaPort;

    private LocalCluster(int count, string[] settings)
    {
        Ids = [.. Enumerable.Range(1, count)];
        _kafkaPort = Ports.Free(3 * count);
        _environment["ACTORBROKER_CLUSTER_DIR"] = _folder.FullName;
        _environment["ACTORBROKER_CLUSTER_KAFKA_PORT"] = Text(_kafkaPort);
        _environment["ACTORBROKER_CLUSTER_REMOTE_PORT"] = Text(_kafkaPort + count);
        _environment["ACTORBROKER_CLUSTER_AMQP_PORT"] = Text(AmqpUri.Port);
        _environment["ACTORBROKER_CLUSTER_ARGS"] = string.Join(' ', settings.Select(setting => $"--set {setting}"));
    }

    public int[] Ids { get; }

    public HostAndPort[] Addresses => [.. Ids.Select(id => new HostAndPort("127.0.0.1", PortOf(id)))];

    /// <summary>The AMQP listener of broker 1.</summary>
    public Uri AmqpUri => new($"amqp://127.0.0.1:{_kafkaPort + (2 * Ids.Length)}");

    public static async Task<LocalCluster> StartAsync(int count, params string[] settings)
    {
        var cluster = new LocalCluster(count, settings);
        await cluster.RunAsync("start", Text(count));
        return cluster;
    }

    public int PortOf(int id) => _kafkaPort + id - 1;

    public int BrokerAt(int port) => port - _kafkaPort + 1;

    /// <summary>User and system time of a broker's process so far.</summary>
    public double CpuSeconds(int id)
    {
        using var process = ProcessOf(id);
        return process.TotalProcessorTime.TotalSeconds;
    }

    public double ResidentMegabytes(int id)
    {
        using var process = ProcessOf(id);
        return process.WorkingSet64 / 1e6;
    }

    public string[] SegmentsOf(int id, string topic, int partition) =>
        Directory.GetFiles(Path.Combine(Home(id), "data", $"{topic}-{partition}"), "*.log");

    /// <summary>kill -9.</summary>
    /// <returns>The time of the kill.</returns>
    public long Kill(int id)
    {
        using var process = ProcessOf(id);
        var now = Stopwatch.GetTimestamp();
        process.Kill();
        return now;
    }

    /// <summary>Restarts a broker, and waits until it is ready.</summary>
    public Task RestartAsync(int id) => RunAsync("restart", Text(id));

    /// <summary>SIGTERM to one broker after the other, until all have ended.</summary>
    public Task StopAsync() => RunAsync("stop");

    /// <summary>Memory and open files of the brokers that run.</summary>
    public string Usage() => string.Join("; ", Ids.Select(Usage).Where(usage => usage is not null));

    /// <summary>The controller: the broker whose log has the latest line about a start of the controller.</summary>
    public int Controller() => Ids.MaxBy(
        id => File.ReadLines(Path.Combine(Home(id), "err.log"))
            .LastOrDefault(line => line.Contains(ControllerStarts, StringComparison.Ordinal)),
        StringComparer.Ordinal);

    public ValueTask DisposeAsync()
    {
        foreach (var id in Ids)
        {
            try
            {
                using var process = ProcessOf(id);
                process.Kill();
                process.WaitForExit();
            }
            catch (Exception e) when (e is ArgumentException or IOException)
            {
                // The broker is not running.
            }
        }
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    private string? Usage(int id)
    {
        try
        {
            using var process = ProcessOf(id);
            var files = Directory.GetFiles($"/proc/{process.Id}/fd").Length;
            return string.Create(
                CultureInfo.InvariantCulture,
                $"broker {id}: {process.WorkingSet64 / 1e6:0} MB, {files} files open, {process.TotalProcessorTime.TotalSeconds:0} s CPU");
        }
        catch (Exception e) when (e is ArgumentException or IOException)
        {
            return null; // The broker does not run.
        }
    }

    private Process ProcessOf(int id) => Process.GetProcessById(
        int.Parse(File.ReadAllText(Path.Combine(Home(id), "pid")), CultureInfo.InvariantCulture));

    private string Home(int id) => Path.Combine(_folder.FullName, $"broker-{id}");

    private async Task RunAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo(
            Repository.PathOf("ops", "local-cluster.sh"), arguments)
        { RedirectStandardOutput = true };
        foreach (var (name, value) in _environment) start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"local-cluster.sh {string.Join(' ', arguments)} failed: {output}");
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
