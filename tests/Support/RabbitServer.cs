using System.Diagnostics;
using System.Text;

namespace ActorBroker.Tests.Support;

/// <summary>A new RabbitMQ with default settings. Its port mapper is a child too, because a daemon would outlive the test.</summary>
internal sealed class RabbitServer : IDisposable
{
    public const string Missing = "RabbitMQ is not installed. .ci/rabbitmq installs it.";

    private static readonly string _programs = Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache", "actorbroker", "rabbitmq", "bin");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-rabbitmq-");
    private readonly int _port = Ports.Free(4);
    private readonly Stack<Process> _processes = [];

    /// <summary>The first node of the cluster. All nodes share its port mapper and its Erlang cookie.</summary>
    private readonly RabbitServer _first;

    private RabbitServer(RabbitServer? first = null) => _first = first ?? this;

    public static bool IsInstalled => File.Exists(Path.Combine(_programs, "rabbitmq-server"));

    public Uri Uri => new($"amqp://guest:guest@127.0.0.1:{_port}/");

    /// <summary>The address of the management plugin, if it was enabled.</summary>
    public Uri ManagementUri => new($"http://127.0.0.1:{_port + 3}/");

    /// <summary>The path of <c>rabbitmqadmin</c>, which is a part of the management plugin.</summary>
    public static string AdminScript => Path.Combine(
        Directory.GetDirectories(Path.Combine(_programs, "..", "lib", "rabbitmq", "plugins"), "rabbitmq_management-*").Single(),
        "priv", "www", "cli", "rabbitmqadmin");

    /// <summary>A copy of the environment variables of the server, with which its command line tools find it.</summary>
    public Dictionary<string, string> Variables => new()
    {
        ["PATH"] = _programs + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH"),
        ["HOME"] = _first._folder.FullName,
        ["RABBITMQ_CONFIG_FILE"] = Path.Combine(_folder.FullName, "rabbitmq"),
        ["RABBITMQ_MNESIA_BASE"] = Path.Combine(_folder.FullName, "data"),
        ["RABBITMQ_LOG_BASE"] = Path.Combine(_folder.FullName, "log"),
        ["RABBITMQ_ENABLED_PLUGINS_FILE"] = Path.Combine(_folder.FullName, "plugins"),
        ["RABBITMQ_NODENAME"] = NodeName,
        ["RABBITMQ_NODE_IP_ADDRESS"] = "127.0.0.1",
        ["RABBITMQ_NODE_PORT"] = $"{_port}",
        ["RABBITMQ_DIST_PORT"] = $"{_port + 1}",
        ["ERL_EPMD_ADDRESS"] = "127.0.0.1",
        ["ERL_EPMD_PORT"] = $"{_first._port + 2}",
    };

    private string NodeName => _first == this ? "rabbit@localhost" : $"rabbit{_port}@localhost";

    public static async Task<RabbitServer> StartAsync(bool withManagement = false)
    {
        if (!IsInstalled) throw new InvalidOperationException(Missing);
        var server = new RabbitServer();
        try
        {
            if (withManagement) server.EnableManagement();
            server.Start("epmd");
            await server.StartNodeAsync();
            return server;
        }
        catch // The caller gets nothing to dispose, so the started processes must end here.
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>Starts another node that joins this node's cluster. The caller must dispose it before this node.</summary>
    public async Task<RabbitServer> AddNodeAsync()
    {
        var node = new RabbitServer(_first);
        try
        {
            await node.StartNodeAsync();
            var join = node.Start("rabbitmqctl", "join_cluster", NodeName);
            var output = await join.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(3));
            await join.WaitForExitAsync();
            return join.ExitCode == 0 ? node : throw new IOException($"RabbitMQ did not join its cluster: {output}");
        }
        catch // The caller gets nothing to dispose, so the started processes must end here.
        {
            node.Dispose();
            throw;
        }
    }

    /// <summary>Runs an Erlang expression in the server, and returns the printed result.</summary>
    public Task<string> EvaluateAsync(string expression) =>
        Start("rabbitmqctl", "eval", expression).StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(2));

    /// <summary>Starts the node, with the data that it had at <see cref="StopNodeAsync"/>.</summary>
    public Task StartNodeAsync() => UntilReadyAsync(Start("rabbitmq-server").StandardOutput).WaitAsync(TimeSpan.FromMinutes(3));

    /// <summary>Stops the node cleanly. No expression may have been evaluated since its start.</summary>
    public async Task StopNodeAsync()
    {
        using var node = _processes.Pop();
        using var signal = Process.Start("kill", ["-TERM", $"{node.Id}"]);
        await node.StandardOutput.ReadToEndAsync(); // The output ends when the children have exited too.
    }

    public void Dispose()
    {
        while (_processes.TryPop(out var process))
        {
            process.Kill(entireProcessTree: true);
            process.StandardOutput.ReadToEnd(); // The output ends when the children have exited too.
            process.Dispose();
        }
        _folder.Delete(recursive: true);
    }

    private static async Task UntilReadyAsync(StreamReader output)
    {
        var printed = new StringBuilder();
        while (await output.ReadLineAsync() is { } line)
        {
            if (line.Contains("completed with", StringComparison.Ordinal)) return;
            printed.AppendLine(line);
        }
        throw new IOException($"RabbitMQ did not start: {printed}");
    }

    private void EnableManagement()
    {
        File.WriteAllText(Path.Combine(_folder.FullName, "plugins"), "[rabbitmq_management].");
        File.WriteAllText(
            Path.Combine(_folder.FullName, "rabbitmq.conf"), $"management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = {_port + 3}\n");
    }

    private Process Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(Path.Combine(_programs, program), arguments) { RedirectStandardOutput = true };
        foreach (var (name, value) in Variables) start.Environment[name] = value;
        _processes.Push(Process.Start(start)!);
        return _processes.Peek();
    }
}
