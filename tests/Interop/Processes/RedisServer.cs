using System.Diagnostics;

namespace ActorBroker.Tests.Interop.Processes;

/// <summary>A Redis server on a free port, with its data only in memory. Needs Debian's package <c>redis-server</c>.</summary>
internal sealed class RedisServer : IDisposable
{
    private readonly Process _process;

    private RedisServer(Process process, int port)
    {
        _process = process;
        Address = $"127.0.0.1:{port}";
    }

    public static bool IsInstalled { get; } =
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, "redis-server")));

    public string Address { get; }

    public static async Task<RedisServer> StartAsync(CancellationToken cancellation)
    {
        var port = Ports.Free();
        var process = Process.Start(
            new ProcessStartInfo("redis-server", ["--port", $"{port}", "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"])
            {
                RedirectStandardOutput = true,
                WorkingDirectory = Path.GetTempPath(),
            })!;
        var server = new RedisServer(process, port);
        while (await process.StandardOutput.ReadLineAsync(cancellation) is { } line)
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal)) return server;
        server.Dispose();
        throw new IOException("redis-server did not start");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }
}
