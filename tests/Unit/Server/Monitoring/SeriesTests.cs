using ActorBroker.Protocol;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Web.Dashboard;

namespace ActorBroker.Tests.Unit.Server.Monitoring;

/// <summary>Rates, trends and times are computed without a broker.</summary>
public sealed class SeriesTests
{
    [Fact]
    public void A_rate_is_that_of_the_last_seconds()
    {
        var series = new Series();
        for (var second = 0; second <= 600; second++) series.Add(second * 1000, second < 300 ? 0 : (second - 300) * 50);
        Assert.Equal(50, series.PerSecond(TimeSpan.FromSeconds(15)), precision: 6);
        Assert.Equal(Series.MaxPoints, series.Values.Length);
        Assert.Equal(50, series.Rates[^1]);
    }

    [Fact]
    public void A_clock_that_is_set_back_is_ignored()
    {
        var series = new Series();
        series.Add(2000, 1);
        series.Add(1000, 2);
        Assert.Equal(0, series.PerSecond(TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData(0.01, 1)]
    [InlineData(0.5, 5)]
    [InlineData(20, 10)] // A broker does not answer. The dashboard shows soon that it does again.
    public void The_cluster_is_read_again_after_a_pause(double tookSeconds, double pauseSeconds) =>
        Assert.Equal(TimeSpan.FromSeconds(pauseSeconds), ClusterObserver.PauseAfter(TimeSpan.FromSeconds(tookSeconds)));

    [Fact]
    public void The_time_of_a_record_is_estimated_between_known_ones()
    {
        var times = new OffsetTimes();
        Assert.Null(times.Find(5, nowMs: 0));
        times.Add(0, 1_000);
        times.Add(100, 3_000);
        Assert.Equal((2_000, false), times.Find(50, nowMs: 4_000));
        Assert.Equal((1_000, false), times.Find(0, nowMs: 4_000));
        times.Add(200, 1_000_000); // A long time without records: the estimate may be wrong.
        Assert.True(times.Find(150, nowMs: 1_000_000)!.Value.IsRough);
        for (var i = 0; i < 10_000; i++) times.Add(1_000 + i, 2_000_000 + i);
        Assert.Equal(2_009_999, times.Find(10_999, nowMs: 3_000_000)!.Value.TimeMs);
    }

    [Fact]
    public void A_disk_that_fills_is_full_in_some_days()
    {
        Assert.Null(FullInDays(minutes: 29, used: second => second)); // Too early to say.
        Assert.Equal(10, FullInDays(minutes: 90, used: second => second)!.Value, precision: 3);
        Assert.Null(FullInDays(minutes: 90, used: second => -second));
    }

    [Fact]
    public void A_disk_from_which_retention_deletes_every_five_minutes_does_not_fill() =>
        Assert.All(Enumerable.Range(30, 60), minutes => Assert.Null(FullInDays(minutes, used: second => (second + 3_600_000) % 300)));

    [Fact]
    public void A_lag_that_goes_up_and_down_between_commits_has_no_trend()
    {
        var lag = new Series();
        for (var second = 0; second <= 300; second++)
        {
            lag.Add(second * 1000, 100_000 + (second % 7 * 1000));
            if (second >= 60) Assert.Equal(0, lag.Trend(TimeSpan.FromMinutes(1), least: 10));
        }
    }

    [Fact]
    public void A_series_with_a_value_each_minute_stays_small_and_has_a_rate()
    {
        var series = new Series();
        series.Add(0, 0);
        Assert.Null(series.Rate);
        for (var minute = 1; minute <= 100; minute++) series.Add(minute * 60_000, minute * 120);
        Assert.Equal((6, 2d), (series.Values.Length, series.Rate));
    }

    /// <param name="used">The used bytes at a second; the last one is 0.</param>
    private static double? FullInDays(int minutes, Func<long, long> used)
    {
        const long Day = 86_400;
        var history = new ClusterHistory();
        for (var second = -60L * minutes; second <= 0; second += 10)
            history.AddDisks(
                second * 1000, new(0), [new(ErrorCode.None, "/data", [], TotalBytes: 100 * Day, UsableBytes: (10 * Day) - used(second))]);
        return history.Disks.Values.Single().FullInDays;
    }
}
