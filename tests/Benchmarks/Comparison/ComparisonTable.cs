namespace ActorBroker.Tests.Benchmarks.Comparison;

/// <summary>A Markdown table of medians, with a row for each workload and a column for each broker.</summary>
internal sealed class ComparisonTable
{
    private readonly List<(string Workload, string Broker, double Value)> _samples = [];

    public void Add(string workload, string broker, double value) => _samples.Add((workload, broker, value));

    public void Write(TextWriter output)
    {
        var brokers = _samples.Select(sample => sample.Broker).Distinct().ToList();
        output.WriteLine($"| Workload | {string.Join(" | ", brokers)} |");
        output.WriteLine($"|---|{string.Concat(brokers.Select(_ => "--:|"))}");
        foreach (var row in _samples.GroupBy(sample => sample.Workload))
        {
            var values = row.ToLookup(sample => sample.Broker, sample => sample.Value);
            output.WriteLine($"| {row.Key} | {string.Join(" | ", brokers.Select(broker => Cell([.. values[broker].Order()])))} |");
        }
    }

    private static string Cell(double[] sorted)
    {
        if (sorted.Length == 0) return "n/a";
        var median = (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
        return median switch
        {
            < 10 => $"{median:N2}",
            < 10_000 => $"{median:N0}",
            _ => $"{Math.Round(median / 1000) * 1000:N0}",
        };
    }
}
