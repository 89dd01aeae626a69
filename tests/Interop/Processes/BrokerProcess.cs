namespace ActorBroker.Tests.Interop.Processes;

/// <summary>The executable, <c>actorbroker serve</c>, on a free port. It can be killed and started again.</summary>
internal sealed class BrokerProcess : IAsyncDisposable
{
    private const string Ready = "ActorBroker ready: kafka://";
    private readonly string[] _arguments;
    private ChildProcess _process;
    private string _earlierLogs = "";

    /// <summary>The command that runs the executable, if any.</summary>
    private string[] _wrapper = [];

    private BrokerProcess(string data, string[] arguments, ChildProcess process, string bootstrap)
    {
        Data = data;
        _arguments = arguments;
        _process = process;
        Bootstrap = bootstrap;
    }

    public string Data { get; }

    /// <summary>The executable of the next start; null: that of this repository.</summary>
    public string? Executable { get; set; }

    /// <summary>Restarts run at a raised <see cref="Priority"/> until the broker is ready.</summary>
    public bool RestartsUnderLoad { get; set; }

    /// <summary><c>host:port</c>, the same after a restart.</summary>
    public string Bootstrap { get; }

    public int Port => int.Parse(Bootstrap[(Bootstrap.LastIndexOf(':') + 1)..]);

    /// <summary>The log since the last start.</summary>
    public string Log => _process.Errors;

    /// <summary>The log since the first start.</summary>
    public string AllLogs => _earlierLogs + Log;

    public int ProcessId => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <param name="data">The data folder.</param>
    /// <param name="settings"><c>key=value</c>, each given as <c>--set</c>.</param>
    public static Task<BrokerProcess> StartAsync(string data, params string[] settings) =>
        StartAsync(data, $"127.0.0.1:{Ports.Free()}", "", settings);

    /// <param name="listen"><c>host:port</c> for clients.</param>
    /// <param name="http"><c>host:port</c> for the dashboard and the metrics.</param>
    public static async Task<BrokerProcess> StartWithHttpAsync(string data, string listen, string http, params string[] settings)
    {
        string[] arguments = ["--http", http, .. settings.SelectMany(setting => new[] { "--set", setting })];
        var (process, bootstrap) = await LaunchAsync(data, listen, arguments, []);
        return new(data, arguments, process, bootstrap);
    }

    /// <param name="registry"><c>host:port</c> for the schema registry.</param>
    public static async Task<BrokerProcess> StartWithRegistryAsync(
        string data, string registry, string[]? wrapper = null, params string[] settings)
    {
        string[] arguments = ["--schema-registry", registry, .. settings.SelectMany(setting => new[] { "--set", setting })];
        var (process, bootstrap) = await LaunchAsync(data, $"127.0.0.1:{Ports.Free()}", arguments, wrapper ??= []);
        return new(data, arguments, process, bootstrap) { _wrapper = wrapper };
    }

    /// <param name="maxOpenFiles">The limit of file handles (<c>ulimit -n</c>).</param>
    public static async Task<BrokerProcess> StartLimitedAsync(string data, int maxOpenFiles, params string[] settings)
    {
        string[] arguments = [.. settings.SelectMany(setting => new[] { "--set", setting })];
        string[] wrapper = ["sh", "-c", $"ulimit -n {maxOpenFiles}; exec \"$0\" \"$@\""];
        var (process, bootstrap) = await LaunchAsync(data, $"127.0.0.1:{Ports.Free()}", arguments, wrapper);
        return new(data, arguments, process, bootstrap) { _wrapper = wrapper };
    }

    /// <param name="data">The data folder.</param>
    /// <param name="listen"><c>host:port</c> for clients.</param>
    /// <param name="config">A configuration file; empty: none.</param>
    /// <param name="settings"><c>key=value</c>, each given as <c>--set</c>.</param>
    /// <param name="wrapper">A command that replaces itself by the executable; null: none.</param>
    /// <param name="executable">Null: that of this repository.</param>
    public static async Task<BrokerProcess> StartAsync(
        string data, string listen, string config, string[] settings, string[]? wrapper = null, string? executable = null)
    {
        string[] arguments =
        [
            .. config.Length == 0 ? [] : new[] { "--config", config },
            .. settings.SelectMany(setting => new[] { "--set", setting }),
        ];
        var (process, bootstrap) = await LaunchAsync(data, listen, arguments, wrapper ??= [], executable);
        return new(data, arguments, process, bootstrap) { _wrapper = wrapper, Executable = executable };
    }

    /// <summary>Starts a broker whose start must fail. Returns its exit code and the text on standard error.</summary>
    public static async Task<(int Code, string Errors)> RefusedAsync(params string[] arguments)
    {
        await using var process = ChildProcess.Start(Repository.Broker, ["serve", "--no-http", .. arguments]);
        var code = await process.ExitAsync();
        return (code, process.Errors);
    }

    /// <summary>kill -9.</summary>
    public async Task KillAsync()
    {
        _process.Signal("KILL");
        await _process.ExitAsync();
    }

    /// <summary>Stops the broker by SIGTERM and returns its exit code.</summary>
    public async Task<int> StopAsync()
    {
        _process.Signal("TERM");
        return await _process.ExitAsync();
    }

    /// <summary>Stops all threads of the process by SIGSTOP, until <see cref="Continue"/>.</summary>
    public void Pause() => _process.Signal("STOP");

    public void Continue() => _process.Signal("CONT");

    /// <summary>Starts the broker again with the same port and data directory.</summary>
    public async Task StartAgainAsync()
    {
        await _process.DisposeAsync();
        _earlierLogs += _process.Errors;
        string[] wrapper = [.. RestartsUnderLoad ? Priority.Raised : [], .. _wrapper];
        await LaunchAsync(Data, Bootstrap, _arguments, wrapper, Executable, started => _process = started);
        if (RestartsUnderLoad) await Priority.ResetAsync(ProcessId);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    /// <param name="started">Gets the process before the broker is ready.</param>
    private static async Task<(ChildProcess Process, string Bootstrap)> LaunchAsync(
        string data, string listen, string[] arguments, string[] wrapper, string? executable = null, Action<ChildProcess>? started = null)
    {
        string[] serve =
        [
            .. wrapper, executable ?? Repository.Broker, "serve", "--data", data, "--listen", listen,
            .. arguments.Contains("--http") ? [] : new[] { "--no-http" },
            "--set", "group.initial.rebalance.delay.ms=0", // Rebalances begin at once.
            .. arguments,
        ];
        var process = ChildProcess.Start(serve[0], serve[1..]);
        started?.Invoke(process);
        try
        {
            var line = await process.LineAsync(line => line.StartsWith(Ready, StringComparison.Ordinal));
            return (process, line[Ready.Length..]);
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }
}

/// <summary>A temporary folder, which is deleted at the end of the test.</summary>
internal sealed class TempFolder : IDisposable
{
    public TempFolder() => FullName = Directory.CreateTempSubdirectory("actorbroker-").FullName;

    public string FullName { get; }

    public string this[string name] => Path.Combine(FullName, name);

    public void Dispose() => Directory.Delete(FullName, recursive: true);
}
