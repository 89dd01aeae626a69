using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Mirroring;

public class PromotionGateTests
{
    private readonly PromotionGate _gate = new(quietTime: TimeSpan.FromSeconds(5));

    [Fact]
    public void Zero_lag_is_not_enough_while_the_source_is_being_written()
    {
        Assert.Equal("Checking that the source is idle.", Observe(source: 10, copied: 10, second: 0));
        Assert.Contains("Stop the producers", Observe(source: 11, copied: 11, second: 4), StringComparison.Ordinal);
        Assert.NotNull(Observe(source: 11, copied: 11, second: 8));
        Assert.Null(Observe(source: 11, copied: 11, second: 9));
    }

    [Theory]
    [InlineData(7, "is 3 offset(s) behind")]
    [InlineData(12, "ends at offset 12 here")]
    [InlineData(null, "is not responding")]
    public void An_idle_source_is_not_enough_unless_the_copy_ends_at_the_same_offset(int? copied, string blocker)
    {
        Observe(source: 10, copied, second: 0);
        Assert.Contains(blocker, Observe(source: 10, copied, second: 60), StringComparison.Ordinal);
    }

    [Fact]
    public void A_pause_during_a_request_does_not_count_as_quiet_time()
    {
        Observe(source: 10, copied: 10, second: 0, pausedSeconds: 60);
        Assert.NotNull(Observe(source: 10, copied: 10, second: 61, pausedSeconds: 60));
        Assert.Null(Observe(source: 10, copied: 10, second: 122));
    }

    private string? Observe(long source, long? copied, int second, int pausedSeconds = 0) =>
        _gate.Observe(Ends(source), Ends(copied), TimeSpan.FromSeconds(second), TimeSpan.FromSeconds(second + pausedSeconds));

    private static Dictionary<TopicPartition, Offset> Ends(long? end) => end is null ? [] : new() { [new("t", 0)] = new(end.Value) };
}
