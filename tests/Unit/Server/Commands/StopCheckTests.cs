using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Unit.Server.Commands;

/// <summary>Whether a broker can be stopped. Each string has the ids of brokers.</summary>
public sealed class StopCheckTests
{
    [Theory]
    [InlineData("012", "012", "012", 2, true)]
    // Broker 0 has just started and is catching up. Without broker 1, only one replica would be in sync.
    [InlineData("012", "12", "012", 2, false)]
    [InlineData("01", "01", "012", 2, true)] // The partition needs all of its replicas.
    [InlineData("12", "12", "12", 1, false)] // Broker 0 is down, and broker 2 alone is no majority of the voters.
    [InlineData("1", "1", "1", 1, false)]
    [InlineData("02", "0", "012", 1, true)] // Broker 1 has no replica.
    public void A_broker_can_be_stopped_if_enough_replicas_and_voters_are_left(
        string replicas, string isr, string running, int minInSync, bool canStop) =>
        Assert.Equal(canStop, Check(1, "012", running, replicas, isr, minInSync).Harm is null);

    [Theory]
    [InlineData("", true)] // A single broker.
    [InlineData("1", true)]
    [InlineData("01", true)]
    [InlineData("023", true)] // Broker 1 is no voter.
    [InlineData("123", false)]
    public void A_quorum_that_needs_all_voters_does_not_count(string voters, bool canStop) =>
        Assert.Equal(canStop, Check(1, voters, running: "012", "12", "12", 1).Harm is null);

    [Fact]
    public void A_running_voter_whose_vote_does_not_count_is_no_part_of_the_majority()
    {
        Assert.True(Check(1, "012", "012", "1", "1", 1, notCounting: "0").EndsCluster);
        Assert.True(Check(0, "012", "012", "1", "1", 1, notCounting: "0") is { EndsCluster: false, LacksVote: true });
    }

    [Fact]
    public void The_only_replica_of_a_partition_prevents_a_stop_but_not_a_rolling_update()
    {
        var check = Check(1, "012", "012", replicas: "1", isr: "1", 1);
        Assert.Contains("orders-0", check.Harm, StringComparison.Ordinal);
        Assert.Null(check.TemporaryHarm);
        Assert.DoesNotContain("orders", (check with { HidesNames = true }).Harm, StringComparison.Ordinal);
        Assert.Null(Check(0, "012", "012", replicas: "1", isr: "1", 1).Harm);
    }

    [Theory]
    [InlineData("012")]
    [InlineData("01")] // The partition needs all of its replicas for writes, but it still serves reads.
    public void The_last_in_sync_replica_of_a_partition_is_named(string replicas) =>
        Assert.Contains("orders-0", Check(1, "012", "012", replicas, isr: "1", 2).TemporaryHarm, StringComparison.Ordinal);

    [Fact]
    public void Replicas_that_are_not_in_sync_are_counted()
    {
        Assert.Equal(1, Check(0, "012", "012", replicas: "012", isr: "12", 2).Behind);
        Assert.Equal(0, Check(1, "012", "012", replicas: "012", isr: "12", 2).Behind);
    }

    private static StopCheck Check(
        int broker, string voters, string running, string replicas, string isr, int minInSync, string notCounting = "") => StopCheck.Of(
        new(broker),
        new()
        {
            ControllerId = new(2),
            Brokers = [.. Ids("0123")
                .Select(id => new DescribeClusterResponse.Broker(id, "h", 9092, null, IsFenced: !Ids(running).Contains(id)))],
        },
        Ids(voters),
        Ids(notCounting),
        [new() { Name = "orders", Partitions = [new() { ReplicaNodes = Ids(replicas), IsrNodes = Ids(isr) }] }],
        new() { ["orders"] = minInSync });

    private static BrokerId[] Ids(string ids) => [.. ids.Select(id => new BrokerId(id - '0'))];
}
