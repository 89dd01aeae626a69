using System.Diagnostics;

namespace ActorBroker.Tests.Benchmarks.Scaling;

/// <summary>One plot of docs/explanation/scaling.md. Each sweep has new brokers.</summary>
/// <param name="Axis">The thing that the sweep varies.</param>
/// <param name="Shown">The figure that the plot shows.</param>
/// <param name="Listed">The figures that the table has beside it.</param>
internal sealed record Sweep(string Name, string Title, string Axis, int Brokers, Func<Sweeps, Task> Run, Figure Shown, Figure[] Listed)
{
    private static readonly Figure Cpu = new("CPU µs per record", cost => cost.CpuMicros);
    private static readonly Figure Busiest = new("busiest broker's CPU µs per record", cost => cost.BusiestCpuMicros);
    private static readonly Figure Rate = new("records/s", cost => cost.RecordsPerSecond);
    private static readonly Figure Latency = new("p50 ms", cost => cost.LatencyMs!.Value);
    private static readonly Figure Memory = new("MB per broker", cost => cost.Megabytes);

    public static Sweep[] All { get; } =
    [
        new("partitions", "Single records, one broker", "partitions", 1, run => run.PartitionsAsync(), Cpu, [Latency, Memory]),
        new("replicas", "Single records, three brokers", "partitions", 3, run => run.PartitionsAsync(), Cpu, [Latency, Memory]),
        new("connections", "Single records, many connections", "connections", 1, run => run.ConnectionsAsync(), Cpu, [Latency, Memory]),
        new("batches", "Full load, batch size", "records per batch", 1, run => run.BatchesAsync(), Cpu, [Rate]),
        new("spread", "Full load, many partitions", "partitions", 1, run => run.SpreadAsync(), Cpu, [Rate]),
        new("topics", "Full load, many topics", "topics", 1, run => run.TopicsAsync(), Cpu, [Rate]),
        new("leaders", "Full load, three brokers", "leader brokers", 3, run => run.LeadersAsync(), Busiest, [Cpu, Rate]),
        new("reads", "Cold and warm reads", "KiB per fetch", 1, run => run.ReadsAsync(), Rate, [Cpu]),
        new("order", "Ordered processing, 1 ms each", "handlers", 1, run => run.OrderAsync(), Rate, []),
    ];

    /// <summary>Runs sweeps, and replaces their figures in the docs.</summary>
    /// <param name="names">If there is no name, all sweeps run.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(TextWriter output, string[] names, int largest)
    {
        if (names.Except(All.Select(sweep => sweep.Name)).ToArray() is [_, ..] unknown)
        {
            Console.Error.WriteLine($"unknown: {string.Join(' ', unknown)}; there are: {string.Join(' ', All.Select(each => each.Name))}");
            return 2;
        }
        output.WriteLine(Point.Header);
        foreach (var sweep in All.Where(sweep => names.Length == 0 || names.Contains(sweep.Name)))
        {
            var points = new List<Point>();
            var started = Stopwatch.GetTimestamp();
            await using (var brokers = await Testbed.StartAsync(sweep.Brokers))
                await sweep.Run(new(brokers, largest, (series, x, cost) =>
                {
                    points.Add(new(sweep.Name, series, x, cost));
                    output.WriteLine(points[^1]);
                }));
            ScalingPage.Replace(sweep, points);
            output.WriteLine($"# {sweep.Name} took {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s");
        }
        return 0;
    }
}

internal sealed record Figure(string Unit, Func<Cost, double> Of);
