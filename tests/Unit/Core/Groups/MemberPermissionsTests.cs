using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>The coordinator assigns only topics that the member may describe. The members of these tests are anonymous.</summary>
public sealed class MemberPermissionsTests
{
    private readonly GroupBench _bench = new(GroupBench.Defaults with
    {
        Consumers = GroupBench.Defaults.Consumers with { Acls = new([], AllowsWithoutAcl: false) },
    });

    public MemberPermissionsTests()
    {
        _bench.SetTopic("open", 1);
        _bench.SetTopic("secret", 1);
        _bench.Apply(new MetadataEvent.AclCreated(Read("open")));
    }

    [Fact]
    public void A_classic_member_gets_a_topic_only_when_it_may_describe_it()
    {
        var id = JoinClassic();
        Assert.Equal("open", Sync(id));
        Allow("secret");
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(id, _bench.Group.Generation));
        Assert.Equal("open secret", Sync(JoinClassic(id)));
    }

    [Fact]
    public void A_permission_that_is_granted_while_the_assignment_is_stored_starts_a_rebalance()
    {
        _bench.AckAtOnce = false;
        _bench.Sync(JoinClassic(), _bench.Group.Generation);
        Allow("secret");
        while (_bench.Unacknowledged.Count > 0) _bench.Ack();
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    [Fact]
    public void A_hidden_topic_causes_no_rebalance_also_at_the_next_coordinator()
    {
        Sync(JoinClassic());
        var stored = _bench.Log.Select(OffsetsRecordCodec.Write).ToList();
        _bench.Log.Clear();
        _bench.Log.AddRange(stored.Select(record => OffsetsRecordCodec.Read(record.Key, record.Value, record.Value is not null)!));
        _bench.Reload();
        _bench.Send(new GroupInput.CheckAssignment());
        _bench.AddPartitions("secret", 2);
        _bench.Send(new GroupInput.TopicsChanged(["secret"]));
        Assert.Equal(GroupState.Stable, _bench.Group.State);
    }

    [Fact]
    public void A_classic_member_among_members_with_the_consumer_protocol_has_the_same_limit()
    {
        Assert.Equal("", Beat(to => new GroupInput.ConsumerHeartbeat(
            to, "new", 0, null, null, TimeSpan.FromMinutes(1), "client", "/127.0.0.1", ["secret"], null, null, [])));
        _bench.PassSeconds(2);
        Assert.Equal("open", Sync(JoinClassic()));
    }

    [Fact]
    public void A_member_of_a_share_group_gets_a_topic_only_when_it_may_describe_it()
    {
        Assert.Equal("open", Beat(to => new GroupInput.ShareHeartbeat(to, "m", 0, null, "client", "/127.0.0.1", ["open", "secret"])));
        Allow("secret");
        Assert.Equal("open secret", Beat(to => new GroupInput.ShareHeartbeat(to, "m", 1, null, "client", "/127.0.0.1", null)));
    }

    private static Acl Read(string topic) => new(
        AclResourceType.Topic, topic, AclPatternType.Literal, $"{KafkaPrincipal.Anonymous}", "*", AclOperation.Read, AclPermission.Allow);

    private void Allow(string topic)
    {
        _bench.Apply(new MetadataEvent.AclCreated(Read(topic)));
        _bench.Send(new GroupInput.AclsChanged());
    }

    private string JoinClassic(string id = "")
    {
        var ticket = _bench.Join(id, protocols: GroupBench.Subscribed("open", "secret"));
        _bench.PassSeconds(3);
        return _bench.Joined(ticket).MemberId;
    }

    private string Sync(string id) => Names(
        ConsumerProtocol.ReadAssignment(_bench.Synced(_bench.Sync(id, _bench.Group.Generation)).Assignment).Select(each => each.Topic));

    private string Beat(Func<Ticket, GroupInput> heartbeat)
    {
        var ticket = _bench.NextTicket();
        _bench.Send(heartbeat(ticket));
        return Names(
            ((GroupReply.Heartbeat)_bench.Replies[ticket]).Assignment!.Value.Select(each => _bench.Metadata.Topic(each.Topic)!.Name));
    }

    private static string Names(IEnumerable<string> topics) => string.Join(' ', topics.Order());
}
