using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Tests.StoredData.Writer;

/// <summary>The broker processes of a release, and its command line.</summary>
internal sealed class Brokers : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);
    private readonly List<Process> _processes = [];
    private readonly string _executable;

    private Brokers(string executable, int count)
    {
        _executable = executable;
        Count = count;
    }

    public int Count { get; }

    /// <summary>The ports of the first broker.</summary>
    public (int Kafka, int Amqp, int Akka, int Registry, int Http) Ports { get; private set; }

    public string Address => $"127.0.0.1:{Ports.Kafka}";

    public static async Task<Brokers> StartAsync(string executable, string root, int count)
    {
        var brokers = new Brokers(executable, count);
        var nodes = Enumerable.Range(1, count).Select(id => (Id: id, Port: FreePort())).ToList();
        foreach (var (id, port) in nodes)
        {
            var ports = (Kafka: FreePort(), Amqp: FreePort(), Akka: FreePort(), Registry: FreePort(), Http: FreePort());
            if (id == 1) brokers.Ports = ports;
            var listeners = $"PLAINTEXT://127.0.0.1:{ports.Kafka}";
            List<string> configs =
            [
                $"broker.id={id}", "log.retention.ms=-1", "auto.create.topics.enable=false", $"default.replication.factor={count}",
                "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=2",
                "share.coordinator.state.topic.num.partitions=3",
                "authorizer.class.name=acls", "super.users=User:ANONYMOUS;User:alice", "group.initial.rebalance.delay.ms=0",
                "log.retention.check.interval.ms=3600000",
            ];
#if SINCE_4
            listeners += $",AMQP://127.0.0.1:{ports.Amqp}";
            configs.AddRange([$"sinks.files.dir={root}/sinks", $"sinks.http.allowed.origins=http://127.0.0.1:{brokers.Ports.Http}"]);
#else
            listeners += $",AKKA://127.0.0.1:{ports.Akka}";
#endif
#if SINCE_7
            configs.Add("monitor.interval.ms=1000");
#endif
#if SINCE_9
            listeners += $",REGISTRY://127.0.0.1:{ports.Registry}";
            configs.AddRange([$"backup.allowed.urls=file://{root}/backup", "mirror.allowed.hosts=127.0.0.1"]);
#endif
            if (count > 1)
                configs.AddRange(
                [
                    $"controller.quorum.voters={string.Join(',', nodes.Select(node => $"{node.Id}@127.0.0.1:{node.Port}"))}",
                    "akka.actor.provider=cluster", "akka.remote.dot-netty.tcp.hostname=\"127.0.0.1\"",
                    $"akka.remote.dot-netty.tcp.port={port}", "akka.cluster.roles=[broker]", "broker.session.timeout.ms=30000",
                ]);
            brokers._processes.Add(Process.Start(executable,
            [
                "serve", "--data", Path.Combine(root, $"broker-{id}"), "--http", $"127.0.0.1:{ports.Http}", "--log-level", "Warning",
                .. configs.Append($"listeners={listeners}").SelectMany(config => new[] { "--set", config }),
            ]));
        }

        try
        {
            await brokers.UntilAsync(["cluster", "ids"], ids => Enumerable.Range(1, count).All(id => ids.Contains($"{id}")));
            return brokers;
        }
        catch
        {
            brokers.Dispose();
            throw;
        }
    }

    public static async Task UntilAsync(Func<Task<bool>> condition, string what)
    {
        for (var started = Stopwatch.StartNew(); !await condition(); await Task.Delay(200))
            if (started.Elapsed > Timeout) throw new TimeoutException(what);
    }

    /// <summary>Repeats a command until it succeeds with the expected output.</summary>
    public Task UntilAsync(string[] command, Func<string, bool> isExpected) =>
        UntilAsync(async () => await TryAsync(command) is (0, var output, _) && isExpected(output), string.Join(' ', command));

    public async Task RunAsync(params string[] command)
    {
        if (await TryAsync(command) is (not 0, var output, var error))
            throw new InvalidOperationException($"{string.Join(' ', command)}: {output}{error}");
    }

    /// <summary>Runs commands whose arguments contain no spaces.</summary>
    public async Task RunAllAsync(params string[] lines)
    {
        foreach (var line in lines) await RunAsync(line.Split(' '));
    }

    public async Task StopAsync(bool kill)
    {
        await Process.Start("kill", [kill ? "-KILL" : "-TERM", .. _processes.Select(process => $"{process.Id}")]).WaitForExitAsync();
        foreach (var process in _processes) await process.WaitForExitAsync().WaitAsync(Timeout);
    }

    public void Dispose()
    {
        foreach (var process in _processes) process.Kill();
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private async Task<(int Exit, string Output, string Error)> TryAsync(string[] command)
    {
        Console.WriteLine(string.Join(' ', command));
        using var process = Process.Start(new ProcessStartInfo(_executable, [.. command, "-b", Address])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var streams = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, streams[0], streams[1]);
    }
}
