using System.Globalization;

namespace ActorBroker.Tests.Benchmarks.Harness;

/// <summary>
/// Measures ActorBroker and a bare equivalent in alternating runs (A B A B ...), and prints the ratio, which depends less on the
/// machine than absolute figures.
/// </summary>
/// <param name="other">The name of the equivalent in the output.</param>
internal sealed class Pairs(TextWriter output, int rounds, string other = "bare")
{
    /// <summary>Runs a pair and prints median, lowest and highest ratio of the rates.</summary>
    /// <param name="name">The measured operation.</param>
    /// <param name="unit">The unit of the rates.</param>
    /// <param name="aim">The ratio to reach; null: none.</param>
    /// <param name="ours">One run of ActorBroker.</param>
    /// <param name="bare">One run of the bare equivalent, of the same work.</param>
    public async Task RunAsync(string name, string unit, double? aim, Func<Task<Sample>> ours, Func<Task<Sample>> bare)
    {
        await ours();
        await bare();
        var a = new Sample[rounds];
        var b = new Sample[rounds];
        for (var round = 0; round < rounds; round++)
        {
            a[round] = await ours();
            b[round] = await bare();
        }

        var ratios = new Spread(a.Zip(b, (x, y) => x.Rate / y.Rate));
        var result = aim is { } wanted ? Text($", aim {wanted:0.00}: {(ratios.Median >= wanted ? "reached" : "missed")}") : "";
        output.WriteLine(Text($"{name}"));
        output.WriteLine(Text($"  ratio      {ratios}{result}"));
        output.WriteLine(Text($"  ActorBroker {new Spread(a.Select(s => s.Rate))} {unit}"));
        output.WriteLine(Text($"  {other,-11} {new Spread(b.Select(s => s.Rate))} {unit}"));
        if (!double.IsNaN(a[0].CpuSeconds) && !double.IsNaN(b[0].CpuSeconds))
        {
            output.WriteLine(Text(
                $"  CPU s/unit  ActorBroker {new Spread(a.Select(s => s.CpuSeconds))}, bare {new Spread(b.Select(s => s.CpuSeconds))}"));
        }
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The result of one run.</summary>
/// <param name="Rate">Units of work in a second; more is better.</param>
/// <param name="CpuSeconds">User and system time of the processes; NaN: not measured.</param>
internal readonly record struct Sample(double Rate, double CpuSeconds = double.NaN);

/// <summary>Median, lowest and highest of a few runs.</summary>
internal readonly struct Spread
{
    private readonly double[] _sorted;

    public Spread(IEnumerable<double> values) => _sorted = [.. values.Order()];

    public double Median => _sorted.Length % 2 == 1
        ? _sorted[_sorted.Length / 2]
        : (_sorted[_sorted.Length / 2 - 1] + _sorted[_sorted.Length / 2]) / 2;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Shown(Median)} ({Shown(_sorted[0])} .. {Shown(_sorted[^1])})");

    private static string Shown(double value) => value switch
    {
        >= 1e6 => (value / 1e6).ToString("0.00 M", CultureInfo.InvariantCulture),
        >= 1e4 => (value / 1e3).ToString("0.0 k", CultureInfo.InvariantCulture),
        _ => value.ToString("0.000", CultureInfo.InvariantCulture),
    };
}

/// <summary>Latencies in microseconds.</summary>
internal sealed class Percentiles(double[] micros)
{
    private readonly double[] _sorted = [.. micros.Order()];

    public double At(double share) => _sorted[Math.Min(_sorted.Length - 1, (int)(share * _sorted.Length))];

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"p50 {At(0.5):0} µs, p99 {At(0.99):0} µs, p99.9 {At(0.999):0} µs");
}
