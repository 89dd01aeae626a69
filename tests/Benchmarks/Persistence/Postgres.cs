using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Npgsql;

namespace ActorBroker.Tests.Benchmarks.Persistence;

/// <summary>A new PostgreSQL server from Debian's package <c>postgresql</c>. By its defaults it flushes each commit.</summary>
internal sealed class Postgres : IDisposable
{
    private readonly string _programs = Directory.Exists("/usr/lib/postgresql")
        ? Path.Combine(Directory.GetDirectories("/usr/lib/postgresql").Max()!, "bin")
        : throw new InvalidOperationException("This benchmark needs PostgreSQL: apt-get install postgresql");

    private readonly string _data = Path.Combine(Path.GetTempPath(), $"actorbroker-bench-{Guid.NewGuid():N}");

    public Postgres()
    {
        using var free = new TcpListener(IPAddress.Loopback, 0);
        free.Start();
        var port = ((IPEndPoint)free.LocalEndpoint).Port;
        free.Stop();
        Run("initdb", "-D", _data, "-U", "bench", "-A", "trust", "--no-sync");
        var options = $"-p {port} -k {_data} -c shared_buffers=1GB -c max_wal_size=4GB";
        Run("pg_ctl", "start", "-w", "-D", _data, "-l", $"{_data}/log", "-o", options);
        ConnectionString = $"Host=127.0.0.1;Port={port};Username=bench;Database=postgres;Command Timeout=0;Maximum Pool Size=50";
    }

    public string ConnectionString { get; }

    public async Task ExecuteAsync(string sql)
    {
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        await using var command = source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }

    public void Dispose()
    {
        Run("pg_ctl", "stop", "-w", "-m", "immediate", "-D", _data);
        Directory.Delete(_data, recursive: true);
    }

    /// <summary>PostgreSQL refuses to run as root.</summary>
    private void Run(string program, params string[] arguments)
    {
        string[] asUser = Environment.IsPrivilegedProcess ? ["runuser", "-u", "postgres", "--"] : [];
        string[] line = [.. asUser, $"{_programs}/{program}", .. arguments];
        using var process =
            Process.Start(new ProcessStartInfo(line[0], line[1..]) { RedirectStandardOutput = true, WorkingDirectory = "/" })!;
        process.WaitForExit();
        if (process.ExitCode != 0) throw new InvalidOperationException($"{program} ended with {process.ExitCode}");
    }
}
