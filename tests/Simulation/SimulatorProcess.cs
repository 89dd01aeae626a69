using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorBroker.Tests.Simulation;

/// <summary>A process of the simulation's program, which runs one command at a time. It starts with the first command, and again
/// after a crash.</summary>
internal sealed class SimulatorProcess : IDisposable
{
    /// <summary>The CPU time that a command may use without printing a line. A seed needs a few seconds. Elapsed time says little,
    /// because the CI scripts give the simulators only idle time.</summary>
    private static readonly TimeSpan CpuLimit = TimeSpan.FromMinutes(3);

    /// <summary>A command that uses no CPU time for this long is deadlocked.</summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromMinutes(5);

    private static readonly string Program = Repository.TestProgram("Simulation", "Simulator");

    private Process? _process;
    private StringBuilder _errors = new();

    /// <returns>Whether all seeds of the command passed, and the output.</returns>
    public async Task<(bool Passed, string Report)> RunAsync(string command)
    {
        if (_process is null or { HasExited: true }) Start();
        await _process!.StandardInput.WriteLineAsync(command);
        var report = new StringBuilder();
        try
        {
            while (await ReadLineAsync(_process) is { } line)
            {
                if (line == "passed") return (true, report.ToString());
                report.AppendLine(line);
                if (line.StartsWith("failed", StringComparison.Ordinal)) return (false, report.ToString());
            }
            await _process.WaitForExitAsync().WaitAsync(IdleLimit);
            return (false, $"{report}{command}: the program ended with {_process.ExitCode}\n{_errors}");
        }
        catch (TimeoutException e)
        {
            Dispose();
            return (false, $"{report}{command}: {e.Message}");
        }
    }

    public void Dispose()
    {
        if (_process is null) return;
        _process.Kill();
        _process.Dispose();
        _process = null;
    }

    /// <exception cref="TimeoutException">The process is deadlocked or in an endless loop.</exception>
    private static async Task<string?> ReadLineAsync(Process process)
    {
        var line = process.StandardOutput.ReadLineAsync();
        var first = CpuTimeOf(process);
        var last = first;
        while (true)
        {
            await ((Task)line).WaitAsync(IdleLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (line.IsCompleted) break;
            var now = CpuTimeOf(process);
            if (now == last) throw new TimeoutException($"deadlocked for {IdleLimit}");
            if (now - first > CpuLimit) throw new TimeoutException($"not done after {now - first} of CPU time");
            last = now;
        }
        return await line;
    }

    /// <returns>Null if the process has exited.</returns>
    private static TimeSpan? CpuTimeOf(Process process)
    {
        process.Refresh();
        return process.HasExited ? null : process.TotalProcessorTime;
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
public sealed class Simulators(IMessageSink console) : IDisposable
{
    private readonly SimulatorProcess[] _all = [new(), new()];

    /// <summary>Runs commands in parallel. Each is taken from the sequence only when a simulator is free.</summary>
    /// <returns>The reports of the passed and of the failed commands, except empty ones.</returns>
    public async Task<(string[] Passed, string[] Failed)> RunAsync(IEnumerable<string> commands)
    {
        using var left = commands.GetEnumerator();
        var gate = new Lock();
        var reports = new ConcurrentQueue<(bool Passed, string Report)>();
        await Task.WhenAll(_all.Select(async simulator =>
        {
            while (Next() is { } command) reports.Enqueue(await simulator.RunAsync(command));
        }));
        return (Reports(true), Reports(false));

        string? Next()
        {
            lock (gate) return left.MoveNext() ? left.Current : null;
        }

        string[] Reports(bool passed) => [.. reports.Where(r => r.Passed == passed && r.Report.Length > 0).Select(r => r.Report)];
    }

    /// <summary>Prints a line even if the test passes.</summary>
    public void Announce(string line) => console.OnMessage(new DiagnosticMessage(line));

    /// <summary>Runs one command on each simulator.</summary>
    /// <returns>Both reports.</returns>
    public async Task<string[]> RunEachAsync(string first, string second) =>
        [.. (await Task.WhenAll(_all[0].RunAsync(first), _all[1].RunAsync(second))).Select(r => r.Report)];

    public void Dispose()
    {
        foreach (var simulator in _all) simulator.Dispose();
    }
}
