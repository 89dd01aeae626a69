namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Damage to data that a broker had stored safely. The broker must restore it from the other replicas.</summary>
internal sealed partial class FaultInjector
{
    /// <summary>Each partition soon has several segments, and the scrubber reads all of them within seconds.</summary>
    public static string[] Settings { get; } = ["log.segment.bytes=65536", "log.scrub.interval.ms=5000"];

    private async Task RotAsync(Fault fault, int id, Random random)
    {
        Begin(fault, await LogLeaderAsync(id, "SIGTERM"));
        Assert.Equal(0, await cluster[id].Process.StopAsync());
        await DamageSegmentAsync(id, random, path =>
        {
            var position = random.NextInt64(new FileInfo(path).Length);
            DamagedLog.FlipBit(path, position, random);
            Log($"    flipped a bit of byte {position} of {path}");
        });
    }

    private async Task LoseSegmentAsync(Fault fault, int id, Random random)
    {
        var led = await LogLeaderAsync(id, "kill -9");
        await cluster[id].Process.KillAsync();
        Begin(fault, led);
        await DamageSegmentAsync(id, random, path =>
        {
            File.Delete(path);
            Log($"    deleted {path}");
        });
    }

    /// <summary>Damages a segment of a stopped broker, starts the broker, and waits until it has the segment's batches again.</summary>
    private async Task DamageSegmentAsync(int id, Random random, Action<string> damage)
    {
        var path = DamagedLog.AnySegment(cluster[id].Data, topic, random);
        var folder = Path.GetDirectoryName(path)!;
        var expected = DamagedLog.ValidBatches(folder);
        // A batch that another replica lacks may be uncommitted, and then it need not return.
        foreach (var other in cluster.Others(id))
            expected.IntersectWith(DamagedLog.ValidBatches(Path.Combine(cluster[other].Data, Path.GetFileName(folder))));
        damage(path);
        await cluster[id].Process.StartAgainAsync();
        await UntilAsync(() => expected.IsSubsetOf(DamagedLog.ValidBatches(folder)), () => $"Broker {id} does not repair {path}.");
    }

    private async Task KillAllAndWipeAsync(Fault fault, int id)
    {
        var led = await LogLeaderAsync(id, "kill -9 of all brokers, and its disk is wiped");
        await Task.WhenAll(cluster.Nodes.Select(node => node.Process.KillAsync()));
        Directory.Delete(cluster[id].Data, recursive: true);
        Begin(fault, led);
        await Task.WhenAll(cluster.Nodes.Select(node => node.Process.StartAgainAsync()));
    }
}
