using ActorBroker.Protocol;
using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Unit.Server.Commands;

/// <summary>The numbers of <c>top</c>.</summary>
public sealed class ActivityTests
{
    private static readonly TopicPartition P0 = new("orders", 0);
    private static readonly TopicPartition P1 = new("orders", 1);

    [Fact]
    public void Two_samples_give_rates_lag_and_the_time_until_there_is_no_lag()
    {
        var activity = Activity.Between(
            Sample(0, new() { [P0] = new(100), [P1] = new(50) }, new() { [P0] = new(0), [P1] = new(50) }),
            Sample(10, new() { [P0] = new(150), [P1] = new(60) }, new() { [P0] = new(70), [P1] = new(60) }));
        Assert.Equal(new TopicActivity("orders", 2, In: 6, Out: 8, SizeBytes: 1000), Assert.Single(activity.Topics));
        var group = Assert.Single(activity.Groups);
        Assert.Equal(new GroupActivity("readers", "Stable", Lag: 80, Consumed: 8, Trend: -2), group);
        Assert.Equal(TimeSpan.FromSeconds(40), group.CaughtUpIn);
    }

    [Fact]
    public void A_reset_offset_and_a_new_partition_are_no_consumption()
    {
        var activity = Activity.Between(
            Sample(0, new() { [P0] = new(100) }, new() { [P0] = new(100) }),
            Sample(10, new() { [P0] = new(100), [P1] = new(60) }, new() { [P0] = new(0), [P1] = new(60) }));
        Assert.Equal(new GroupActivity("readers", "Stable", Lag: 100, Consumed: 0, Trend: 10), Assert.Single(activity.Groups));
        Assert.Null(activity.Groups[0].CaughtUpIn);
    }

    private static TopSample Sample(int second, Dictionary<TopicPartition, Offset> ends, Dictionary<TopicPartition, Offset> committed) =>
        new(
        DateTimeOffset.UnixEpoch.AddSeconds(second), ends, new Dictionary<string, long> { ["orders"] = 1000 },
        new Dictionary<string, (string, Dictionary<TopicPartition, Offset>)> { ["readers"] = ("Stable", committed) });
}
