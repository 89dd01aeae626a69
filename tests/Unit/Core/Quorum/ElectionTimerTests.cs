using ActorBroker.Core.Controller.Quorum;

namespace ActorBroker.Tests.Unit.Core.Quorum;

public sealed class ElectionTimerTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ElectionTimer _timer = new(new(0), Second);

    [Fact]
    public void The_timeout_doubles_up_to_a_limit_while_voters_do_not_respond()
    {
        foreach (var seconds in (int[])[1, 2, 4, 8, 16, 16])
        {
            _timer.Restart(TimeSpan.Zero);
            Assert.False(_timer.TryExpire(seconds * Second, awaitsResponse: true));
            Assert.True(_timer.TryExpire((seconds + 0.1) * Second, awaitsResponse: true));
        }
    }

    [Fact]
    public void The_timeout_is_reset_when_all_voters_have_responded()
    {
        Assert.True(_timer.TryExpire(2 * Second, awaitsResponse: true));
        Assert.True(_timer.TryExpire(5 * Second, awaitsResponse: false));
        Assert.Equal(Second, _timer.Timeout);
    }

    [Fact]
    public void The_first_lost_election_is_retried_at_once_and_later_ones_after_growing_pauses()
    {
        foreach (var seconds in (double[])[0, 0.5, 1, 2]) Assert.Equal(seconds * Second, _timer.Lost(TimeSpan.Zero));
    }
}
