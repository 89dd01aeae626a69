using System.Diagnostics;
using ActorBroker.Client.Connections;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>The executable in a process of its own.</summary>
internal sealed class BrokerProcess
{
    private readonly Process _process;

    private BrokerProcess(Process process, HostAndPort address)
    {
        _process = process;
        Address = address;
    }

    public HostAndPort Address { get; }

    public static async Task<BrokerProcess> StartAsync(string folder, int port, params (string Name, string Value)[] environment)
    {
        string[] flags =
        [
            Path.Combine(AppContext.BaseDirectory, "actorbroker.dll"), "serve", "--no-http", "--data", folder,
            "--listen", $"127.0.0.1:{port}", "--set", "group.initial.rebalance.delay.ms=0", "--log-level", "None",
        ];
        var start = new ProcessStartInfo("dotnet", flags)
        {
            // All redirected: a broker that inherited the test host's streams would keep them open after the test host's end.
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment) start.Environment[name] = value;
        var process = Process.Start(start)!;
        try
        {
            var errors = process.StandardError.ReadToEndAsync();
            var line = await process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(120));
            var isReady = HostAndPort.TryParse(line?.Split(' ')[^1], out var address);
            Assert.True(isReady, line is null ? await errors : line);
            _ = process.StandardOutput.ReadToEndAsync();
            return new(process, address);
        }
        catch
        {
            process.Kill();
            throw;
        }
    }

    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }
}
