using System.Diagnostics;

namespace ActorBroker.Tests.Benchmarks.Sockets;

/// <summary>A broker or a bare server in its own process, with its CPU time and memory.</summary>
internal sealed class ServerProcess : IDisposable
{
    private readonly ProcessStartInfo _command;
    private readonly DirectoryInfo _folder;
    private readonly Func<string, int?> _portIn;
    private Process _process = null!;

    /// <param name="portIn">The port in a line that the process prints when it is ready; null: another line.</param>
    private ServerProcess(string program, IEnumerable<string> arguments, DirectoryInfo folder, Func<string, int?> portIn)
    {
        _command = new(program, arguments) { RedirectStandardOutput = true };
        _folder = folder;
        _portIn = portIn;
        Start();
    }

    /// <summary>The broker that is measured. Another build can replace it, for a comparison.</summary>
    public static string Executable { get; } = Environment.GetEnvironmentVariable("ACTORBROKER_SERVER")
        ?? Repository.PathOf("src", "ActorBroker.Server", "bin", "Release", "net11.0", "actorbroker");

    public int Port { get; private set; }

    public string Folder => _folder.FullName;

    /// <summary>The time from the start of the process to the line that it prints when it is ready.</summary>
    public TimeSpan Started { get; private set; }

    /// <summary>User and system time so far.</summary>
    public double CpuSeconds
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime.TotalSeconds;
        }
    }

    /// <summary>The bytes that the process has read from files so far, from the page cache or from a disk. It needs Linux.</summary>
    public long ReadBytes =>
        long.Parse(File.ReadLines($"/proc/{_process.Id}/io").First(line => line.StartsWith("rchar", StringComparison.Ordinal))[6..]);

    public double ResidentMegabytes
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64 / 1e6;
        }
    }

    /// <summary>Starts the executable with its normal runtime settings.</summary>
    public static ServerProcess Broker(params string[] settings) => Broker(["--no-http"], settings);

    /// <summary>Like <see cref="Broker(string[])"/>, with the dashboard and metrics at this port.</summary>
    /// <remarks>It logs only warnings, because these benchmarks create thousands of topics and groups.</remarks>
    public static ServerProcess WithDashboard(int port, params string[] settings) =>
        Broker(["--http", $"127.0.0.1:{port}", "--log-level", "Warning"], settings);

    /// <summary>Starts this program as a bare server.</summary>
    public static ServerProcess Bare(string mode)
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
        return new(Environment.ProcessPath!, ["bare", mode, folder.FullName], folder, line => int.Parse(line));
    }

    /// <summary>Kills the process and starts it again, with the same data but maybe another port.</summary>
    /// <param name="notBefore">The process does not run until then.</param>
    public void Restart(DateTimeOffset notBefore = default)
    {
        Kill();
        SpinWait.SpinUntil(() => DateTimeOffset.UtcNow >= notBefore);
        Start();
    }

    /// <summary>Stops the process cleanly. <see cref="Start"/> starts it again with the same data.</summary>
    public async Task StopAsync()
    {
        using var signal = Process.Start("kill", ["-TERM", $"{_process.Id}"]);
        await _process.WaitForExitAsync();
    }

    public void Start()
    {
        var started = Stopwatch.GetTimestamp();
        _process = Process.Start(_command)!;
        while (_process.StandardOutput.ReadLine() is { } line)
        {
            if (_portIn(line) is not { } port) continue;
            Port = port;
            Started = Stopwatch.GetElapsedTime(started);
            return;
        }
        throw new InvalidOperationException($"{_command.FileName} ended before it served");
    }

    public void Dispose()
    {
        Kill();
        _folder.Delete(recursive: true);
    }

    private static ServerProcess Broker(string[] flags, string[] settings)
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
        return new(
            Executable,
            ["serve", .. flags, "--data", folder.FullName, "--listen", "127.0.0.1:0",
                .. settings.SelectMany(setting => new[] { "--set", setting })],
            folder,
            line => line.StartsWith("ActorBroker ready", StringComparison.Ordinal) ? int.Parse(line[(line.LastIndexOf(':') + 1)..]) : null);
    }

    private void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
