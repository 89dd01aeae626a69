namespace ActorBroker.Server.Monitoring;

/// <summary>The last values: one in each step, and the newest one.</summary>
/// <param name="stepMs">The time between two kept values. The default keeps the values of five minutes.</param>
internal sealed class Series(int stepMs = 5_000)
{
    public const int MaxPoints = 60;

    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(15);

    private readonly List<(long Ms, double Value)> _points = [];

    public double Last => _points.Count == 0 ? 0 : _points[^1].Value;

    public TimeSpan Length => _points.Count == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(_points[^1].Ms - _points[0].Ms);

    /// <summary>The recent growth per second of a counter, or null before its second value.</summary>
    public double? Rate => _points.Count < 2 ? null : Math.Round(Math.Max(0, PerSecond(RateWindow)), 2);

    /// <summary>The values, oldest first.</summary>
    public double[] Values => [.. _points.Select(p => p.Value)];

    /// <summary>The growth per second between the values of a counter, oldest first.</summary>
    public double[] Rates =>
        [.. _points.Zip(_points.Skip(1), (a, b) => Math.Round(Math.Max(0, (b.Value - a.Value) * 1000 / (b.Ms - a.Ms)), 2))];

    /// <param name="ms">The time of the value. If it is not later than the last time, the clock was set back, and the value is
    /// ignored.</param>
    public void Add(long ms, double value)
    {
        if (_points.Count > 0 && ms <= _points[^1].Ms) return;
        if (_points.Count > 1 && _points[^1].Ms - _points[^2].Ms < stepMs) _points[^1] = (ms, value);
        else _points.Add((ms, value));
        // The age limit keeps a series small that gets a value only once a minute.
        while (_points.Count > MaxPoints || (_points.Count > 2 && ms - _points[0].Ms > (long)MaxPoints * stepMs)) _points.RemoveAt(0);
    }

    public void Clear() => _points.Clear();

    /// <summary>The change in each second, by the line that fits the values best.</summary>
    /// <param name="over">The largest age of the values that count.</param>
    public double PerSecond(TimeSpan over) => Fit(over).PerSecond;

    /// <summary>Returns <see cref="PerSecond"/>, or zero if the values only go up and down, as a group's lag does between its
    /// commits.</summary>
    /// <param name="least">A smaller change within that time is no trend.</param>
    public double Trend(TimeSpan over, double least) =>
        Fit(over) is var (perSecond, seconds, noise) && Math.Abs(perSecond) * seconds >= Math.Max(least, 2 * noise) ? perSecond : 0;

    /// <returns>The line's slope, the time that it covers, and the largest distance of a value from the line.</returns>
    private (double PerSecond, double Seconds, double Noise) Fit(TimeSpan over)
    {
        if (_points.Count < 2) return default;
        var from = _points.FindIndex(p => p.Ms >= _points[^1].Ms - over.TotalMilliseconds);
        var recent = _points[Math.Min(from, _points.Count - 2)..];
        var middleMs = recent.Average(p => p.Ms - recent[0].Ms);
        var middle = recent.Average(p => p.Value);
        var centered = recent.ConvertAll(p => (Seconds: (p.Ms - recent[0].Ms - middleMs) / 1000, Value: p.Value - middle));
        var slope = centered.Sum(p => p.Seconds * p.Value) / centered.Sum(p => p.Seconds * p.Seconds);
        return (slope, centered[^1].Seconds - centered[0].Seconds, centered.Max(p => Math.Abs(p.Value - (slope * p.Seconds))));
    }
}
