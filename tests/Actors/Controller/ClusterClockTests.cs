using ActorBroker.Core.Membership;
using ActorBroker.Metadata;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Actors.Controller;

public sealed class ClusterClockTests
{
    private const long Right = 1_000_000;
    private const long Ahead = 9_000_000;
    private const long Behind = 1000;

    private readonly FakeTimeProvider _time = new();
    private readonly ClusterClock _clock;

    public ClusterClockTests() => _clock = new ClusterClock(_time);

    [Fact]
    public void Nothing_expires_without_a_witness_unless_none_can_be_expected()
    {
        Assert.Equal(0, _clock.ExpiryMs(Ahead));
        _clock.Update(null, Ahead, TimeSpan.Zero);
        Assert.Equal(Ahead, _clock.ExpiryMs(Ahead));
        _clock.Update(ClusterTime.Unwitnessed, Ahead, TimeSpan.Zero);
        Assert.Equal(0, _clock.ExpiryMs(Ahead));
    }

    [Fact]
    public void The_witnessed_time_advances_monotonically_and_survives_a_new_controller()
    {
        _clock.Update(new(Right, Right), Right, TimeSpan.Zero);
        _time.Advance(TimeSpan.FromSeconds(1));
        _clock.Update(ClusterTime.Unwitnessed, Ahead, TimeSpan.Zero);
        Assert.Equal(Right + 1000, _clock.ExpiryMs(Ahead));
    }

    [Theory]
    [InlineData(Ahead, Right, Ahead, Right)]
    [InlineData(Behind, Behind, Right, Right)]
    [InlineData(Right + 10, Right, Right + 10, Right + 10)]
    public void A_wrong_clock_neither_expires_data_early_nor_backdates_it(long own, long expiry, long timestamp, long corrected)
    {
        _clock.Update(new(Right, Right), own, TimeSpan.Zero);
        Assert.Equal((expiry, timestamp, corrected), (_clock.ExpiryMs(own), _clock.TimestampMs(own), _clock.CorrectedMs(own)));
        Assert.Equal(TimeSpan.FromMilliseconds(own - Right), _clock.Skew);
    }

    [Fact]
    public void A_delayed_response_is_not_skew()
    {
        _clock.Update(new(Right, Right), Right, TimeSpan.Zero);
        _clock.Update(new(Right, Right), Right + 60_000, TimeSpan.FromMinutes(1));
        Assert.False(_clock.IsSkewed);
    }
}
