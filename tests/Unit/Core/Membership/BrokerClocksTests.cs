using ActorBroker.Core.Membership;

namespace ActorBroker.Tests.Unit.Core.Membership;

public sealed class BrokerClocksTests
{
    private readonly BrokerClocks _clocks = new();

    [Theory]
    [InlineData(1000, 1000, 1000L, 1000L, 9000L)]
    [InlineData(1000, 1000, 1000L, 1000L, 5L)]
    [InlineData(1000, 5000, 1000L, 9000L)]
    [InlineData(1004, 1003, 1001L, 1002L, 1003L, 1004L, 9000L)]
    public void One_wrong_clock_does_not_advance_the_witnessed_time(long witnessed, long median, params long[] clocks)
    {
        for (var i = 0; i < clocks.Length; i++) _clocks.Report(new(i), clocks[i], TimeSpan.Zero);
        Assert.Equal(new ClusterTime(witnessed, median), _clocks.TimeAt(TimeSpan.Zero, clocks.Length));
    }

    [Fact]
    public void The_clock_of_a_broker_that_is_down_keeps_running_until_the_broker_is_removed()
    {
        var later = TimeSpan.FromSeconds(60);
        _clocks.Report(new(1), 1000, TimeSpan.Zero);
        _clocks.Report(new(2), 900_000, later);
        Assert.Equal(61_000, _clocks.TimeAt(later, 2)!.WitnessedMs);
        _clocks.Retain(broker => broker.Value == 2);
        Assert.Null(_clocks.TimeAt(later, 1));
    }

    [Fact]
    public void A_second_clock_is_awaited_unless_the_other_broker_runs_an_older_release()
    {
        _clocks.Report(new(1), 1000, TimeSpan.Zero);
        Assert.Equal(ClusterTime.Unwitnessed, _clocks.TimeAt(TimeSpan.Zero, 2));
        _clocks.Report(new(2), clockMs: 0, TimeSpan.Zero);
        Assert.Null(_clocks.TimeAt(TimeSpan.Zero, 2));
    }
}
