using System.Globalization;

namespace ActorBroker.Tests.Benchmarks.Scaling;

/// <summary>What one run has cost.</summary>
/// <param name="CpuMicros">The processor time of all brokers for one record.</param>
/// <param name="BusiestCpuMicros">The part of it that the busiest broker has used.</param>
/// <param name="Megabytes">The resident memory of the largest broker after the run.</param>
/// <param name="LatencyMs">The median time until a record is acknowledged and consumed, or null if the run has not measured it.</param>
internal sealed record Cost(double CpuMicros, double BusiestCpuMicros, double RecordsPerSecond, double Megabytes, double? LatencyMs = null);

/// <summary>One point of a plot, and one line of the CSV file. The names contain no comma.</summary>
internal sealed record Point(string Sweep, string Series, int X, Cost Cost)
{
    public const string Header = "sweep,series,x,cpu_us_per_record,busiest_broker_cpu_us_per_record,records_per_s,memory_mb,latency_p50_ms";

    public static Point Parse(string line)
    {
        var cells = line.Split(',');
        double Number(int cell) => double.Parse(cells[cell], CultureInfo.InvariantCulture);
        return new(cells[0], cells[1], (int)Number(2), new(Number(3), Number(4), Number(5), Number(6), cells[7] == "" ? null : Number(7)));
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Sweep},{Series},{X},{Cost.CpuMicros:0.####},{Cost.BusiestCpuMicros:0.####},{Cost.RecordsPerSecond:0},{Cost.Megabytes:0},"
        + $"{Cost.LatencyMs:0.###}");
}
