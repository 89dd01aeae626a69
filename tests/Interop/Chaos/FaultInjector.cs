using System.Diagnostics;
using System.Globalization;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Injects faults into a cluster under load. After each fault it waits until all replicas are in sync and all producers have
/// written to all partitions.</summary>
internal sealed partial class FaultInjector(ChaosCluster cluster, Load load, string topic, Outages outages, Action<string> log)
{
    private const string Offsets = "__consumer_offsets";
    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _full = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan _healing = TimeSpan.FromSeconds(180);

    /// <summary>Longer than the time after which brokers give up a silent connection.</summary>
    private static readonly TimeSpan _longestCut = TimeSpan.FromSeconds(7);

    private readonly Stopwatch _running = Stopwatch.StartNew();

    /// <exception cref="TimeoutException">The cluster does not recover from the fault.</exception>
    public async Task InjectAsync(PlannedFault planned)
    {
        await load.UntilWrittenAsync();
        Log($"{planned.Fault}");
        await InjectAsync(planned.Fault, new Random(planned.Seed));
        await cluster.HealAsync(_healing);
        Log("    all replicas are in sync");
        await load.UntilWrittenAsync();
    }

    private Task InjectAsync(Fault fault, Random random) => fault switch
    {
        Fault.KillLeader => KillLeaderAsync(fault),
        Fault.KillController => KillAsync(fault, cluster.Controller()),
        Fault.KillCoordinator => KillCoordinatorAsync(fault),
        Fault.KillAny => KillAsync(fault, Any(random)),
        Fault.PauseLeader => PauseLeaderAsync(fault),
        Fault.RollingRestart => RestartAllAsync(fault),
        Fault.CutOff => CutAsync(fault, Any(random), from: true, to: true, random),
        Fault.CutFrom => CutAsync(fault, Any(random), from: true, to: false, random),
        Fault.CutTo => CutAsync(fault, Any(random), from: false, to: true, random),
        Fault.CutLink => CutLinkAsync(fault, Any(random), random),
        Fault.CutAll => CutAllAsync(fault, random),
        Fault.KillTwo => KillTwoAsync(fault, Any(random), random),
        Fault.CutOffAndRestart => CutOffAndRestartAsync(fault, Any(random), random),
        Fault.FillDisk => FillDiskAsync(fault, Any(random)),
        Fault.FlipBit => KillAsync(fault, Any(random), random),
        Fault.BitRot => RotAsync(fault, Any(random), random),
        Fault.LoseSegment => LoseSegmentAsync(fault, Any(random), random),
        Fault.KillAllAndWipe => KillAllAndWipeAsync(fault, Any(random)),
        _ => throw new UnreachableException($"{fault}"),
    };

    private int Any(Random random) => cluster.Ids[random.Next(cluster.Ids.Count)];

    private async Task KillLeaderAsync(Fault fault) => await KillAsync(fault, await cluster.LeaderAsync(topic));

    private async Task KillCoordinatorAsync(Fault fault) => await KillAsync(fault, await cluster.LeaderAsync(Offsets));

    /// <summary>Kills a broker, and restarts it when the others lead its partitions.</summary>
    /// <param name="flips">Not null: flips a bit of the log before the restart.</param>
    private async Task KillAsync(Fault fault, int id, Random? flips = null)
    {
        var led = await LogLeaderAsync(id, "kill -9");
        await cluster[id].Process.KillAsync();
        await load.UntilWrittenAsync(Begin(fault, led));
        if (flips is not null) Log($"    flipped a bit of {DamagedLog.FlipBit(cluster[id].Data, topic, flips) ?? "no batch"}");
        await cluster[id].Process.StartAgainAsync();
    }

    private async Task PauseLeaderAsync(Fault fault)
    {
        var id = await cluster.LeaderAsync(topic);
        var led = await LogLeaderAsync(id, "SIGSTOP");
        cluster[id].Process.Pause();
        Begin(fault, led);
        await Task.Delay(_pause); // The fault itself.
        cluster[id].Process.Continue();
        Log($"    broker {id}: SIGCONT");
    }

    private async Task RestartAllAsync(Fault fault)
    {
        foreach (var id in cluster.Ids)
        {
            Begin(fault, await LogLeaderAsync(id, "SIGTERM"));
            Assert.Equal(0, await cluster[id].Process.StopAsync());
            await cluster[id].Process.StartAgainAsync();
            await cluster.HealAsync(_healing);
        }
    }

    /// <param name="from">Block messages from the broker.</param>
    /// <param name="to">Block messages to the broker.</param>
    private async Task CutAsync(Fault fault, int id, bool from, bool to, Random random)
    {
        var others = cluster.Others(id).ToList();
        var led = await LogLeaderAsync(id, $"messages blocked{(from ? " from it" : "")}{(to ? " to it" : "")}");
        cluster.Block([
            .. from ? others.Select(other => (id, other)) : [], .. to ? others.Select(other => (other, id)) : [],
        ]);
        await load.UntilWrittenAsync(Begin(fault, led));
        Log("    the other brokers lead its partitions");
        await Task.Delay(_longestCut * random.NextDouble()); // The old connections survive the fault, or don't.
        cluster.Block([]);
    }

    private async Task CutLinkAsync(Fault fault, int id, Random random)
    {
        var other = AnyOther(id, random);
        var isOneWay = random.Next(2) == 0;
        var led = await LogLeaderAsync(id, $"messages blocked to broker {other}{(isOneWay ? "" : " and back")}");
        cluster.Block(isOneWay ? [(id, other)] : [(id, other), (other, id)]);
        await load.UntilWrittenAsync(Begin(fault, led));
        await Task.Delay(_longestCut * random.NextDouble()); // The fault itself.
        cluster.Block([]);
    }

    /// <summary>The outage counts from the end of the fault.</summary>
    private async Task CutAllAsync(Fault fault, Random random)
    {
        var led = await LogLeaderAsync(Any(random), "the whole network is cut");
        cluster.Block(cluster.Ids.SelectMany(cluster.Others, (from, to) => (from, to)));
        await Task.Delay(2 * _longestCut * random.NextDouble()); // The fault itself.
        cluster.Block([]);
        Begin(fault, led);
    }

    private async Task KillTwoAsync(Fault fault, int id, Random random)
    {
        var returns = AnyOther(id, random);
        var led = await LogLeaderAsync(returns, $"kill -9, after broker {id}");
        await cluster[id].Process.KillAsync();
        await cluster[returns].Process.KillAsync();
        var began = Begin(fault, led);
        await cluster[returns].Process.StartAgainAsync();
        await load.UntilWrittenAsync(began);
        await cluster[id].Process.StartAgainAsync();
    }

    private async Task CutOffAndRestartAsync(Fault fault, int id, Random random)
    {
        var restarts = AnyOther(id, random);
        var led = await LogLeaderAsync(id, $"cut off while broker {restarts} restarts");
        cluster.Block(cluster.Others(id).SelectMany(other => new[] { (id, other), (other, id) }));
        await load.UntilWrittenAsync(Begin(fault, led));
        await cluster[restarts].Process.KillAsync();
        await cluster[restarts].Process.StartAgainAsync();
        cluster.Block([]);
    }

    private int AnyOther(int id, Random random) => cluster.Others(id).ElementAt(random.Next(cluster.Ids.Count - 1));

    private async Task FillDiskAsync(Fault fault, int id)
    {
        if (cluster[id].Disk is not { } disk)
        {
            Log("    skipped: only root can mount a tmpfs");
            return;
        }
        Begin(fault, await LogLeaderAsync(id, "its disk is full"));
        disk.Fill();
        await UntilAsync(
            () => cluster[id].Process.Log.Contains("o space left", StringComparison.Ordinal),
            () => $"Broker {id} does not report the full disk.");
        await Task.Delay(_full); // The fault itself.
        disk.Empty();
    }

    /// <summary>Logs the fault, and the partitions that the broker leads before it.</summary>
    /// <returns>These partitions.</returns>
    private async Task<IReadOnlyList<int>> LogLeaderAsync(int id, string fault)
    {
        var led = (await cluster[id].Probe.DescribeAsync())
            .Where(p => p.Topic == topic && p.Leader.Value == id).Select(p => p.Partition).ToList();
        var isController = cluster.Controller() == id ? " and is the controller" : "";
        Log($"    broker {id}, which leads {string.Join(',', led)}{isController}: {fault}");
        return led;
    }

    /// <returns>The start of the fault, on the clock of <see cref="Stopwatch"/>.</returns>
    private long Begin(Fault fault, IReadOnlyList<int> led)
    {
        var now = Stopwatch.GetTimestamp();
        outages.Began(fault, now, led);
        return now;
    }

    private void Log(string message) =>
        log(string.Create(CultureInfo.InvariantCulture, $"{_running.Elapsed.TotalSeconds,6:F1} s: {message}"));
}
