using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;

namespace ActorBroker.Tests.Simulation;

/// <summary>A process of the simulation's program, which runs one command at a time. It starts with the first command, and again
/// after a crash.</summary>
internal sealed class SimulatorProcess : IDisposable
{
    /// <summary>A seed takes about two seconds, but up to a hundred times as long on a busy machine. The limit is shorter than
    /// the test runner's own timeout, so that the report names the seed.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(7);

    private static readonly string Program = Repository.TestProgram("Simulation", "Simulator");

    private Process? _process;
    private StringBuilder _errors = new();

    /// <returns>Whether all seeds of the command passed, and the output.</returns>
    public async Task<(bool Passed, string Report)> RunAsync(string command)
    {
        if (_process is null or { HasExited: true }) Start();
        await _process!.StandardInput.WriteLineAsync(command);
        var report = new StringBuilder();
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            while (await _process.StandardOutput.ReadLineAsync(limit.Token) is { } line)
            {
                if (line == "passed") return (true, report.ToString());
                report.AppendLine(line);
                if (line.StartsWith("failed", StringComparison.Ordinal)) return (false, report.ToString());
            }
            await _process.WaitForExitAsync(limit.Token);
            return (false, $"{report}{command}: the program ended with {_process.ExitCode}\n{_errors}");
        }
        catch (OperationCanceledException)
        {
            Dispose();
            return (false, $"{report}{command}: not done after {Limit}");
        }
    }

    public void Dispose()
    {
        if (_process is null) return;
        _process.Kill();
        _process.Dispose();
        _process = null;
    }

    private void Start()
    {
        Dispose();
        var errors = _errors = new StringBuilder();
        _process = Process.Start(new ProcessStartInfo("dotnet", [Program])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _process.ErrorDataReceived += (_, line) => errors.AppendLine(line.Data);
        _process.BeginErrorReadLine();
    }
}

/// <summary>Two simulators, which all tests share.</summary>
public sealed class Simulators : IDisposable
{
    private readonly SimulatorProcess[] _all = [new(), new()];

    /// <summary>Runs commands in parallel, each on the next free simulator.</summary>
    /// <returns>The reports of the passed and of the failed commands.</returns>
    public async Task<(string Passed, string Failed)> RunAsync(IEnumerable<string> commands)
    {
        var left = new ConcurrentQueue<string>(commands);
        var reports = new ConcurrentQueue<(bool Passed, string Report)>();
        await Task.WhenAll(_all.Select(async simulator =>
        {
            while (left.TryDequeue(out var command)) reports.Enqueue(await simulator.RunAsync(command));
        }));
        return (Reports(true), Reports(false));

        string Reports(bool passed) => string.Concat(reports.Where(r => r.Passed == passed).Select(r => r.Report));
    }

    /// <summary>Runs one command on each simulator.</summary>
    /// <returns>Both reports.</returns>
    public async Task<string[]> RunEachAsync(string first, string second) =>
        [.. (await Task.WhenAll(_all[0].RunAsync(first), _all[1].RunAsync(second))).Select(r => r.Report)];

    public void Dispose()
    {
        foreach (var simulator in _all) simulator.Dispose();
    }
}
