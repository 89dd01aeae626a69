using System.Globalization;
using System.Text.RegularExpressions;
using ScottPlot;
using ScottPlot.TickGenerators;

namespace ActorBroker.Tests.Benchmarks.Scaling;

/// <summary>Keeps the figures of all sweeps in a CSV file, and makes the plots and the tables of the docs from that file.</summary>
internal static class ScalingPage
{
    private static readonly MarkerShape[] Markers =
        [MarkerShape.FilledCircle, MarkerShape.OpenSquare, MarkerShape.FilledTriangleUp, MarkerShape.OpenDiamond];

    /// <summary>The other sweeps keep their figures.</summary>
    public static void Replace(Sweep sweep, List<Point> points)
    {
        var csv = Repository.PathOf("docs", "images", "scaling.csv");
        var page = Repository.PathOf("docs", "explanation", "scaling.md");
        var all = File.ReadLines(csv).Skip(1).Select(Point.Parse).Where(point => point.Sweep != sweep.Name).Concat(points)
            .ToLookup(point => point.Sweep);
        File.WriteAllLines(csv, [Point.Header, .. Sweep.All.SelectMany(each => all[each.Name], (_, point) => point.ToString())]);
        File.WriteAllText(page, Regex.Replace(
            File.ReadAllText(page), $"(?s)(?<=<!-- sweep {sweep.Name} -->\n).*?(?=<!-- end -->)", $"\n{Table(sweep, points)}\n\n"));

        Fonts.Default = Fonts.Sans;
        var plots = new Multiplot { Layout = new ScottPlot.MultiplotLayouts.Grid(rows: 3, columns: 3) };
        plots.AddPlots(Sweep.All.Length);
        foreach (var (index, each) in Sweep.All.Index())
            if (all.Contains(each.Name)) Draw(plots.GetPlot(index), each, [.. all[each.Name]]);
        plots.SavePng(Repository.PathOf("docs", "images", "scaling.png"), 1260, 1080);
    }

    private static string Table(Sweep sweep, List<Point> points)
    {
        int[] values = [.. points.Select(point => point.X).Distinct()];
        string[][] rows =
        [
            [sweep.Axis, .. values.Select(value => value.ToString("N0", CultureInfo.InvariantCulture))],
            ["---", .. values.Select(_ => "--:")],
            .. sweep.Listed.Prepend(sweep.Shown).SelectMany(
                _ => points.GroupBy(point => point.Series),
                (figure, series) => (string[])[$"{series.Key}: {figure.Unit}", .. series.Select(point => Text(figure.Of(point.Cost)))]),
        ];
        return string.Join('\n', rows.Select(cells => $"| {string.Join(" | ", cells)} |"));
    }

    /// <summary>Both axes are logarithmic, and the vertical axis spans at least a factor of ten, so that noise looks small.</summary>
    private static void Draw(Plot plot, Sweep sweep, Point[] points)
    {
        double Y(Point point) => Math.Log10(sweep.Shown.Of(point.Cost));
        foreach (var (index, series) in points.GroupBy(point => point.Series).Index())
        {
            var line = plot.Add.Scatter(series.Select(point => new Coordinates(Math.Log10(point.X), Y(point))).ToArray());
            line.LegendText = series.Key;
            line.LineWidth = 2;
            line.MarkerSize = 8;
            line.MarkerShape = Markers[index];
        }
        // The legend needs the room above the lines.
        var low = points.Min(Y) - 0.3;
        var high = Math.Max(points.Max(Y), points.Min(Y) + 0.5);
        plot.Axes.SetLimitsY(low, high + ((high - low) * 0.4));
        plot.Axes.Left.TickGenerator = Ticks(
            Enumerable.Range(-3, 12).SelectMany(_ => (int[])[1, 3], (power, n) => n * Math.Pow(10, power)));
        plot.Axes.Bottom.TickGenerator = Ticks(points.Select(point => (double)point.X).Distinct());
        plot.Title(sweep.Title, 15);
        plot.XLabel(sweep.Axis, 13);
        plot.YLabel(sweep.Shown.Unit, 13);
        plot.ShowLegend(Alignment.UpperLeft);
        plot.Legend.FontSize = 11;
        plot.Legend.ShadowColor = Colors.Transparent;
        plot.Layout.Fixed(new PixelPadding(left: 80, right: 25, bottom: 55, top: 40));
    }

    private static NumericManual Ticks(IEnumerable<double> values) =>
        new([.. values.Select(value => Tick.Major(Math.Log10(value), Text(value)))]);

    /// <summary>A single run has no more than three significant digits.</summary>
    private static string Text(double value) => value >= 1e6 ? $"{Text(value / 1e6)} M"
        : double.Parse(value.ToString("G3", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture)
            .ToString("#,0.####", CultureInfo.InvariantCulture);
}
