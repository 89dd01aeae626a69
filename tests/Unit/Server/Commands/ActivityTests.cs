using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Monitoring;
using ActorBroker.Tests.Unit.Server.Monitoring;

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
        Assert.Equal(new GroupActivity("readers", "Stable", Lag.Exactly(80, null), Consumed: 8, Trend: -2), group);
        Assert.Equal(TimeSpan.FromSeconds(40), group.CaughtUpIn);
    }

    [Fact]
    public void A_reset_offset_and_a_new_partition_are_no_consumption()
    {
        var activity = Activity.Between(
            Sample(0, new() { [P0] = new(100) }, new() { [P0] = new(100) }),
            Sample(10, new() { [P0] = new(100), [P1] = new(60) }, new() { [P0] = new(0), [P1] = new(60) }));
        Assert.Equal(
            new GroupActivity("readers", "Stable", Lag.Exactly(100, null), Consumed: 0, Trend: 10), Assert.Single(activity.Groups));
        Assert.Null(activity.Groups[0].CaughtUpIn);
    }

    [Fact]
    public void A_group_is_not_catching_up_while_a_partition_without_a_commit_grows()
    {
        var group = Assert.Single(Activity.Between(
            Sample(0, new() { [P0] = new(1000), [P1] = new(1000) }, new() { [P0] = new(0) }),
            Sample(10, new() { [P0] = new(1000), [P1] = new(1200) }, new() { [P0] = new(50) })).Groups);
        Assert.Equal((null, 950, 2150, 15, null), (group.Lag, group.LagAtLeast, group.LagAtMost, group.Trend, group.CaughtUpIn));
        Assert.Equal("950..2150", LagText.RecordsOf(group.Behind));
    }

    private static TopSample Sample(int second, Dictionary<TopicPartition, Offset> ends, Dictionary<TopicPartition, Offset> committed)
    {
        var logs = Readings.LogsOf([.. ends.Select(end => (end.Key.Topic, (long?)end.Value.Value))]);
        var group = Readings.Group("readers", [.. committed.Select(each => (each.Key.Topic, each.Key.Partition, each.Value.Value))]);
        return new(
            DateTimeOffset.UnixEpoch.AddSeconds(second), logs, new Dictionary<string, long> { ["orders"] = 1000 },
            [LagReader.Measure(group, logs, ageOf: (_, _) => null)]);
    }
}
