using System.Diagnostics;
using System.Globalization;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Web;

/// <summary>What ten open dashboards and a read of the metrics in each second cost a broker: its processor time, and the rate of producers
/// that use the whole machine, in turn with and without them.</summary>
internal static class Dashboards
{
    private const string Topic = "produce";
    private const int Requests = 3_000;
    private const int Connections = 3;
    private const int BatchBytes = 500_000;

    /// <summary>For connections that open, and for the first reading of the cluster.</summary>
    private static readonly TimeSpan Opening = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);

    private static readonly string[] Pages =
        ["overview", "overview", "overview", "overview", "overview", "topics", "topics", "topics", "groups", "groups"];

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        await FirstScreen.RunAsync(output, rounds);
        var port = Ports.Free(1);
        using var broker = ServerProcess.WithDashboard(
            port, "log.retention.check.interval.ms=1000", "log.retention.bytes=1073741824", "log.segment.delete.delay.ms=0");
        using (var socket = new FrameSocket(broker.Port)) KafkaFrames.CreateTopic(socket, Topic, Connections);
        using var browser = new Browser(port);
        await browser.WaitAsync();
        byte[][] frames = [.. Enumerable.Range(0, Connections).Select(partition => KafkaFrames.Produce(Topic, partition, BatchBytes))];
        await ProduceAsync(); // The first requests of this process are slow.

        output.WriteLine("ten dashboards and a read of the metrics in each second, on a broker with three partitions");
        var idle = await CoresAsync();
        await WithDashboardsAsync(browser, async () => output.WriteLine(Text(
            $"  cores of the broker without producers: {idle:0.0000}, with dashboards {await CoresAsync():0.0000} in the first seconds, ")
            + Text($"then {await CoresAsync():0.0000}")));
        var ratios = new double[rounds];
        for (var i = 0; i < rounds; i++)
        {
            var without = await ProduceAsync();
            var with = 0.0;
            await WithDashboardsAsync(browser, async () => with = await ProduceAsync());
            // Compared with the runs before and after it, because the speed of a shared machine changes.
            ratios[i] = with * 2 / (without + await ProduceAsync());
            output.WriteLine(Text($"  producers with dashboards: {with:0} MB/s, {ratios[i]:0.000} of those without"));
        }
        output.WriteLine(Text($"  ratio {new Spread(ratios)}, aim 0.97"));

        async Task<double> ProduceAsync() =>
            frames.Sum(frame => (double)frame.Length) * Requests / 1e6
            / await PipelinedLoad.RunAsync(broker.Port, frames, Requests, window: 5, ProduceAgainstSocketToFile.Check);

        async Task<double> CoresAsync()
        {
            var cpu = broker.CpuSeconds;
            var started = Stopwatch.GetTimestamp();
            await Task.Delay(IdleTime);
            return (broker.CpuSeconds - cpu) / Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
    }

    private static async Task WithDashboardsAsync(Browser browser, Func<Task> action)
    {
        using var closing = new CancellationTokenSource();
        var open = Task.WhenAll([.. Pages.Select(page => browser.ShowAsync(page, closing.Token)), browser.ScrapeAsync(closing.Token)]);
        await Task.Delay(Opening);
        if (open.IsCompleted) await open; // Throws: the server refused a request.
        await action();
        await closing.CancelAsync();
        await open.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
