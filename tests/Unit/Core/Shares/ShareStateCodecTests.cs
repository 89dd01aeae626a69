using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Shares;

public sealed class ShareStateCodecTests
{
    [Fact]
    public void A_state_is_equal_after_a_round_trip()
    {
        var key = new ShareKey("g", new(7), 3);
        Assert.Equal(key, ShareStateCodec.ReadKey(ShareStateCodec.WriteKey(key)));
        var stored = new StoredShare(2, new(5), new(new(10),
        [
            new(new(10), new(19), DeliveryState.Available, 2, TimeSpan.FromSeconds(3), DeadLetterCause.None),
            new(new(20), new(20), DeliveryState.Archiving, 5, TimeSpan.Zero, DeadLetterCause.Rejected),
        ]));
        Assert.Equal(stored, ShareStateCodec.ReadValue(ShareStateCodec.WriteValue(stored)));
    }

    [Fact]
    public void A_back_off_goes_on_while_no_leader_has_the_partition()
    {
        var stored = new StoredShare(0, Epoch.Zero, new(Offset.Zero,
            [new(Offset.Zero, Offset.Zero, DeliveryState.Available, 1, TimeSpan.FromSeconds(3), DeadLetterCause.None)]))
        { StoredMs = 10_000 };
        Assert.Equal([3, 2, 0], new[] { 9_000, 11_000, 16_000 }.Select(now => stored.At(now).State.Ranges[0].RetryAfter.TotalSeconds));
        Assert.Equal(1, stored.At(11_000).At(12_000).State.Ranges[0].RetryAfter.TotalSeconds);
    }

    [Fact]
    public void Ranges_with_a_gap_are_refused()
    {
        var bytes = ShareStateCodec.WriteValue(new(0, Epoch.Zero, new(new(10),
            [new(new(11), new(19), DeliveryState.Available, 2, TimeSpan.Zero, DeadLetterCause.None)])));
        Assert.Throws<WireException>(() => ShareStateCodec.ReadValue(bytes));
    }
}
