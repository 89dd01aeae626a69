using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Tests.Unit.Server.Monitoring;

public sealed class LagAdvisorTests
{
    private static readonly DescribeGroupsResponse.Member[] Members =
    [
        new() { MemberId = "m0", ClientId = "client-0", ClientHost = "/10.0.0.1" },
        new() { MemberId = "m1", ClientId = "client-1", ClientHost = "/10.0.0.2" },
    ];

    [Fact]
    public void The_advisor_names_what_helps()
    {
        Assert.Empty(Advise(2, (5, 0, 0, 10), (0, 0, 1, 10)));
        Assert.Contains("has no members", Advise(0, (900, 60, null, 10), (900, 60, null, 10)).Single().Text);
        Assert.Equal(100, Advise(0, (900, 60, null, 10), (0, 0, null, 10))[1].Record);
        var stuck = Advise(2, standsStill: 90, (900, 60, 0, 10), (10, 1, 1, 10)).Single();
        Assert.Equal("groups reset-offsets g --topic orders:0 --to-offset 101 --execute", string.Join(' ', stuck.Command!));
        Assert.Equal(100, stuck.Record);
        Assert.Contains("a shared dependency", Advise(2, standsStill: 90, (900, 60, 0, 10), (900, 60, 1, 10)).Single().Text);
        Assert.Contains("client-1 at 10.0.0.2 is slower", Advise(2, (10, 1, 0, 10), (900, 60, 1, 10)).Single().Text);
        Assert.Contains("a hot key", Advise(2, (10, 1, 0, 10), (900, 60, 1, 100)).Single().Text);
        Assert.Equal("topics alter orders --partitions 4", string.Join(' ', Advise(2, (900, 60, 0, 10), (900, 60, 1, 10))[0].Command!));
    }

    /// <summary>The three remedies for a backlog in the notes (J07).</summary>
    [Fact]
    public void Members_that_are_too_slow_get_more_consumers_more_threads_or_a_wider_topic() => Assert.Collection(
        Advise(2, (900, 60, 0, 10), (900, 60, 1, 10), (900, 60, 0, 10), (900, 60, 1, 10)),
        advice => Assert.StartsWith("Add consumers: this group has 2 members, and up to 4", advice.Text),
        advice => Assert.StartsWith("Use more threads", advice.Text),
        advice => Assert.EndsWith("actorbroker topics copy orders orders-wide --partitions 16 --by-key", advice.Text));

    /// <summary>A slow member reads a batch of one partition after the other.</summary>
    [Fact]
    public void Partitions_that_a_member_reads_in_turn_are_not_stuck() =>
        Assert.Contains("up to 3", Advise(1, standsStill: 40, (900, 60, 0, 10), (900, 60, 0, 10), (900, 60, 0, 10))[0].Text);

    [Fact]
    public void A_share_group_can_have_more_members_than_partitions()
    {
        var partition = new PartitionPace(new(new("orders", 0), 0, 9, Lag.Exactly(9, 60)), Members[0], TimeSpan.Zero, 10);
        var group = Readings.Group("g") with { Kind = ConsumerKind.ShareGroup };
        Assert.Contains("more members than partitions", LagAdvisor.ForGroup(group, [partition]).Single().Text);
    }

    [Fact]
    public void A_partition_without_a_commit_points_to_its_first_record()
    {
        var partition = new PartitionPace(new(new("orders", 0), null, 9, Lag.Uncommitted(4, 9)), Members[0], TimeSpan.Zero, 0);
        var advice = LagAdvisor.ForGroup(Readings.Group("g"), [partition]).Single();
        Assert.Equal((4, null), (advice.Record, advice.Command));
    }

    private static List<Advice> Advise(int members, params (long Lag, int Seconds, int? Member, double Arriving)[] partitions) =>
        Advise(members, standsStill: 0, partitions);

    /// <param name="standsStill">Seconds for the first partition, twice as many for the second, and so on.</param>
    private static List<Advice> Advise(
        int members, int standsStill, params (long Lag, int Seconds, int? Member, double Arriving)[] partitions) =>
        LagAdvisor.ForGroup(Readings.Group("g") with { Members = members }, [.. partitions.Select((each, i) => new PartitionPace(
            new(new("orders", i), 100, 100 + each.Lag, Lag.Exactly(each.Lag, each.Seconds)), each.Member is { } m ? Members[m] : null,
            TimeSpan.FromSeconds(standsStill * (i + 1)), each.Arriving))]);
}
