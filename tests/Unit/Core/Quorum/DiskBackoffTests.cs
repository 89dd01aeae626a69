using ActorBroker.Core.Controller.Quorum;

namespace ActorBroker.Tests.Unit.Core.Quorum;

public sealed class DiskBackoffTests
{
    private readonly DiskBackoff _backoff = new();

    [Fact]
    public void A_disk_that_works_causes_no_pause()
    {
        Assert.False(_backoff.IsPausing(TimeSpan.Zero));
        Assert.False(_backoff.Succeeded());
    }

    [Fact]
    public void Pauses_grow_to_the_longest_one_and_start_again_after_a_success()
    {
        var now = TimeSpan.FromDays(1);
        Assert.Equal([0.5, 1, 2, 4, 8, 10, 10], Enumerable.Range(0, 7).Select(_ => PauseAt(ref now)));
        Assert.True(_backoff.Succeeded());
        Assert.False(_backoff.IsPausing(now));
        Assert.Equal(0.5, PauseAt(ref now));
    }

    [Fact]
    public void A_failure_is_logged_at_once_then_rarely_and_at_once_after_a_success()
    {
        var logged = 0;
        for (var now = TimeSpan.Zero; now < 2 * DiskBackoff.LogInterval; now += TimeSpan.FromSeconds(10))
            logged += _backoff.Failed(now) ? 1 : 0;
        Assert.Equal(2, logged);
        Assert.True(_backoff.Succeeded());
        Assert.True(_backoff.Failed(2 * DiskBackoff.LogInterval));
    }

    private double PauseAt(ref TimeSpan now)
    {
        var failed = now;
        _backoff.Failed(now);
        while (_backoff.IsPausing(now)) now += TimeSpan.FromMilliseconds(100);
        return (now - failed).TotalSeconds;
    }
}
