using System.Globalization;

namespace ActorBroker.Tests.Broker.Server.Web.Metrics;

/// <summary>The answer of <c>/metrics</c>.</summary>
internal sealed class Scrape(string text)
{
    private readonly string[] _lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public static async Task<Scrape> ReadAsync(HttpClient http) => new(await http.GetStringAsync("/metrics"));

    /// <summary>The first answer with this series. A busy broker omits the groups that take too long.</summary>
    public static async Task<Scrape> ReadAsync(HttpClient http, string series)
    {
        Scrape scrape = null!; // The first attempt sets it.
        await UntilAsync(async () => !double.IsNaN((scrape = await ReadAsync(http))[series]), series);
        return scrape;
    }

    /// <summary>Each metric has one type, before its first value.</summary>
    public IEnumerable<string> Names =>
        _lines.Where(line => line.StartsWith("# TYPE ", StringComparison.Ordinal)).Select(line => line.Split(' ')[2]);

    /// <param name="series">The metric's name and its labels, as in the text.</param>
    /// <returns>NaN if there is no such series.</returns>
    public double this[string series] =>
        _lines.SingleOrDefault(line => line.StartsWith(series + " ", StringComparison.Ordinal)) is { } line
            ? double.Parse(line[(series.Length + 1)..], CultureInfo.InvariantCulture)
            : double.NaN;
}
