using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Groups;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Web;

/// <summary>The time until a browser shows the dashboard of a broker with many groups, whose process has just started.</summary>
internal static class FirstScreen
{
    private const int Groups = 10_000;
    private const string Topic = "orders";

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        var port = Ports.Free(1);
        using var broker = ServerProcess.WithDashboard(port, "offsets.topic.num.partitions=1");
        using var browser = new Browser(port);
        Coordinator.Create(broker, Topic, partitions: 1);
        using (var socket = new FrameSocket(broker.Port))
            for (var i = 0; i < Groups; i++)
                Check(KafkaFrames.Ask(
                    socket, Coordinator.Commit($"group-{i}", Topic), Coordinator.CommitVersion).Topics[0].Partitions[0].ErrorCode);
        await browser.OpenAsync(); // The first requests of this process are slow.
        foreach (var (when, delay) in new[] { ("when its port opens", TimeSpan.Zero), ("5 s later", TimeSpan.FromSeconds(5)) })
        {
            var first = new double[rounds];
            var second = new double[rounds];
            for (var i = 0; i < rounds; i++)
            {
                broker.Restart();
                await browser.WaitAsync();
                await Task.Delay(delay);
                first[i] = (await browser.OpenAsync()).TotalMilliseconds;
                second[i] = (await browser.OpenAsync()).TotalMilliseconds;
            }
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"first screen of a new broker with {Groups} groups, {when}: {new Spread(first)} ms (aim: 100), "
                + $"opened again: {new Spread(second)} ms"));
        }
    }

    private static void Check(ErrorCode error)
    {
        if (error is not ErrorCode.None) throw new InvalidOperationException($"the broker answered {error}");
    }
}
