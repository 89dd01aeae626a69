using System.Diagnostics;
using System.Globalization;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Groups;

/// <summary>How long a rebalance takes with each protocol, by members and partitions: all members join at once, then one more.</summary>
internal static class Rebalances
{
    private const string Topic = "rebalances";

    public static async Task RunAsync(TextWriter output, (int Members, int Partitions)[] sizes)
    {
        output.WriteLine("rebalances: seconds until all members have their partitions; average seconds in which a partition had no member; "
            + "the broker's CPU seconds");
        foreach (var (members, partitions) in sizes)
        {
            using var broker = Coordinator.Start(Topic, partitions);
            await RunAsync(output, broker, members, partitions, isClassic: true);
            await RunAsync(output, broker, members, partitions, isClassic: false);
        }
    }

    private static async Task RunAsync(TextWriter output, ServerProcess broker, int members, int partitions, bool isClassic)
    {
        var protocol = isClassic ? "classic" : "consumer";
        var progress = new Progress(partitions);
        using var stop = new CancellationTokenSource();
        var running = new List<Task>();
        var first = await TimeAsync(members);
        var last = await TimeAsync(1);
        output.WriteLine($"  {members} members x {partitions} partitions, {protocol}: all join {first}; one more {last}");
        await stop.CancelAsync();
        await Task.WhenAll(running);

        async Task<string> TimeAsync(int joining)
        {
            Member[] next = [.. Enumerable.Range(0, joining).Select(_ => Create())];
            foreach (var member in next) await member.ConnectAsync(); // One by one, or the kernel would drop some connections.
            var began = Stopwatch.GetTimestamp();
            var cpu = broker.CpuSeconds;
            var done = progress.Expect(running.Count + joining);
            running.AddRange(next.Select(member => Task.Run(() => member.RunAsync(stop.Token))));
            var ended = await Task.WhenAny([done, .. running]).WaitAsync(TimeSpan.FromMinutes(2));
            await ended;
            return string.Create(CultureInfo.InvariantCulture,
                $"{Stopwatch.GetElapsedTime(began).TotalSeconds:F1}, {progress.IdleSeconds:F1}, {broker.CpuSeconds - cpu:F1}");
        }

        Member Create() => isClassic
            ? new ClassicMember(broker.Port, protocol, Topic, progress)
            : new ConsumerMember(broker.Port, protocol, Topic, progress);
    }
}
