using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Tests.Unit.Streams;

public sealed class EventClockTests
{
    private const long Now = 1_000_000, Idle = 60_000;

    private readonly EventClock _clock = new(origins: 2, new(""), stored: null, Now);

    [Fact]
    public void Event_time_waits_for_the_slowest_origin()
    {
        _clock.Observe(0, 900, Now);
        Assert.Equal(0, _clock.TimeMs);
        _clock.Observe(1, 300, Now);
        _clock.Observe(1, 200, Now);
        Assert.Equal(300, _clock.TimeMs);
    }

    [Fact]
    public void An_idle_origin_does_not_hold_time_back_and_time_stays_when_it_returns()
    {
        _clock.Observe(0, 800, Now + Idle - 1);
        _clock.Observe(0, 900, Now + Idle);
        Assert.Equal(900, _clock.TimeMs);
        _clock.Observe(1, 300, Now + Idle);
        Assert.Equal(900, _clock.TimeMs);
    }

    [Fact]
    public void After_a_silence_of_all_origins_time_waits_for_each_of_them_again()
    {
        _clock.Observe(0, 100, Now);
        _clock.Tick(Now + Idle);
        Assert.Equal(100, _clock.TimeMs);
        _clock.Observe(0, 900, Now + (5 * Idle));
        _clock.Observe(1, 200, Now + (5 * Idle));
        Assert.Equal(200, _clock.TimeMs);
    }

    [Fact]
    public void A_restored_clock_has_the_time_and_the_origins_of_its_commit()
    {
        var restored = new EventClock(origins: 2, new(""), new Progress(300, [900, 300], []), Now);
        Assert.Equal(300, restored.TimeMs);
        restored.Observe(1, 950, Now);
        Assert.Equal(900, restored.TimeMs);
    }

    [Fact]
    public void A_restored_clock_that_advances_when_idle_counts_the_silence_before_the_restart()
    {
        var stored = new Progress(300, [300], [], SilentSinceMs: Now);
        var restored = new EventClock(origins: 1, new("") { AdvancesWhenIdle = true }, stored, Now + (50 * Idle));
        restored.Tick(Now + (50 * Idle));
        Assert.Equal(300, restored.TimeMs);
        restored.Tick(Now + (51 * Idle));
        Assert.Equal(300 + (51 * Idle), restored.TimeMs);
    }

    [Theory]
    [InlineData("id", 0, 11, 1000, null)]
    [InlineData("id", 0, 50, 500, null)]
    [InlineData("id", 0, 50, 501, "tombstones")]
    [InlineData("other", 0, 50, 0, "re-created")]
    [InlineData("id", 0, 9, 0, "out of range")]
    [InlineData("id", 11, 50, 0, "out of range")]
    public void A_store_is_used_only_if_the_changelog_still_has_all_that_it_lacks(
        string id, long start, long end, long now, string? problem)
    {
        var found = new Checkpoint("id", Offset: 10, AtMs: 0).ProblemWith(id, start, end, tombstoneMs: 1000, now);
        if (problem is null) Assert.Null(found);
        else Assert.Contains(problem, found, StringComparison.Ordinal);
    }
}
