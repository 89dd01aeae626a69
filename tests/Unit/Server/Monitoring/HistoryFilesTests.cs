using ActorBroker.Server.Monitoring;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Server.Monitoring;

public sealed class HistoryFilesTests : IDisposable
{
    private const long HourMs = TimeSpan.MillisecondsPerHour;
    private const long StartMs = 20_000 * TimeSpan.MillisecondsPerDay;
    private const long MaxBytes = 32 << 10;
    private static readonly SeriesName Lag = new("lag/g", IsRate: false);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("history");

    private HistoryFiles Files => new(_folder.FullName, MaxBytes, interval: TimeSpan.FromHours(1));

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_month_of_full_samples_stays_within_the_limit_and_keeps_the_last_week()
    {
        const int Hours = 30 * 24;
        for (var hour = 0; hour < Hours; hour++)
        {
            var values = Enumerable.Range(1, Files.MaxValues - 1).ToDictionary(i => (ulong)i, _ => 1f);
            values[Lag.Hash] = hour;
            Assert.True(Files.TryAppend(new(StartMs + (hour * HourMs), values, IsComplete: true)));
            Assert.InRange(_folder.EnumerateFiles().Sum(file => file.Length), 0, MaxBytes);
        }
        var week = Files.Read(Lag, StartMs + ((Hours - 1) * HourMs), HistoryFiles.Length).Values;
        Assert.DoesNotContain(null, week);
        Assert.Equal(Hours - 1, week[^1]);
        Assert.InRange(week[0]!.Value, Hours - 170, Hours - 167);
    }

    [Fact]
    public void A_missing_value_is_zero_only_in_a_complete_sample_and_downtime_is_unknown()
    {
        Files.TryAppend(new(StartMs, [], IsComplete: true));
        Files.TryAppend(new(StartMs + (2 * HourMs), [], IsComplete: false));
        Files.TryAppend(new(StartMs + (3 * HourMs), new() { [Lag.Hash] = float.NaN }, IsComplete: true));
        Files.TryAppend(new(StartMs + (6 * HourMs), new() { [Lag.Hash] = 7 }, IsComplete: false));
        Assert.Equal([0, null, null, null, 7], Files.Read(Lag, StartMs + (6 * HourMs), TimeSpan.FromHours(6)).Values);
    }

    [Fact]
    public void A_clock_that_jumps_ahead_does_not_delete_the_history()
    {
        Files.TryAppend(new(StartMs, new() { [Lag.Hash] = 7 }, IsComplete: true));
        Files.TryAppend(new(StartMs + (10_000 * HourMs), [], IsComplete: true));
        Assert.Contains(7, Files.Read(Lag, StartMs + HourMs, TimeSpan.FromHours(2)).Values);
    }

    [Fact]
    [Trait("Category", "Property")]
    public void A_torn_write_or_a_flipped_bit_loses_only_its_own_sample() => Prop.ForAll<byte, bool>((at, isTorn) =>
    {
        var samples = Enumerable.Range(0, 3).Select(i => SampleFormat.Write(new(i, new() { [Lag.Hash] = i, [5] = 9 }, true))).ToList();
        var position = at % samples[1].Length;
        if (isTorn) samples[1] = samples[1][..position];
        else samples[1][position] ^= 0x40;
        var points = SampleFormat.Read([.. samples.SelectMany(bytes => bytes)], Lag.Hash);
        Assert.Equal([(0, 0), (2, 2)], points.Where(point => point != (1, 1)));
    }).Check(Runs.Of(300));
}
