using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Tests.Unit.Protocol.Assignors;

public sealed class AssignorTests
{
    [Fact]
    public void Without_topics_each_member_gets_an_empty_assignment() =>
        Assert.All(AssignorList.All, assignor =>
            Assert.Equal(" | ", Example.Text(assignor.Assign([], Example.Members("a gone owns=gone0; b t")))));

    [Fact]
    public void A_group_without_members_gets_an_empty_assignment() =>
        Assert.All(AssignorList.All, assignor => Assert.Empty(assignor.Assign(Example.Topics("t:3"), [])));

    [Fact]
    public void Sticky_members_keep_their_partitions_when_another_joins() =>
        Assert.Equal("t0 t1 | t4 t5 | t2 t3", Sticky("t:6", "a t owns=t0,t1,t2,t3; b t owns=t4,t5; c t"));

    [Fact]
    public void A_sticky_member_loses_partitions_of_topics_that_it_no_longer_subscribes_to() =>
        Assert.Equal("t0 t1 | u0 u1", Sticky("t:2 u:2", "a t owns=u0,u1; b t,u owns=t0,t1"));

    [Fact]
    public void A_claim_for_a_partition_that_does_not_exist_is_ignored() =>
        Assert.Equal("t0 | ", Sticky("t:1", "a t owns=t0,t1,u0; b t"));

    [Theory]
    [InlineData("range", "range")]
    [InlineData("org.apache.kafka.clients.consumer.RoundRobinAssignor", "roundrobin")]
    [InlineData("StickyAssignor", "sticky")]
    [InlineData("org.apache.kafka.clients.consumer.CooperativeStickyAssignor", "cooperative-sticky")]
    [InlineData("uniform", null)]
    public void Assignors_are_found_by_Kafkas_names(string name, string? found) =>
        Assert.Equal(found, AssignorList.Find(name)?.Name);

    [Theory]
    [InlineData("cooperative-sticky", "cooperative-sticky")]
    [InlineData("RoundRobinAssigner", "roundrobin")]
    [InlineData("RangeAssignor", null)]
    [InlineData("stream", null)]
    public void The_protocols_of_clients_have_an_assignor(string protocol, string? found) =>
        Assert.Equal(found, AssignorList.OfProtocol(protocol)?.Name);

    private static string Sticky(string topics, string members) =>
        Example.Text(new StickyAssignor().Assign(Example.Topics(topics), Example.Members(members)));
}
