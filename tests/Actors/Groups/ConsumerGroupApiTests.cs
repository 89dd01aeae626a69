using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Groups;

/// <summary>The protocol of KIP-848 message by message, with handlers, coordinators and logs. Requests and responses are encoded.</summary>
public class ConsumerGroupApiTests : GroupsTestKit
{
    private static readonly byte[] Subscription = [0, 1, 0, 0, 0, 1, 0, 1, (byte)'t', 255, 255, 255, 255, 0, 0, 0, 0];

    public ConsumerGroupApiTests() => Configure("consumer.assignment.interval.ms", "0");

    private static TopicIdPartitions[] Of(params int[] partitions) => partitions.Length == 0 ? [] : [new(IdOf("t"), partitions)];

    private static ConsumerGroupHeartbeatRequest ToJoin(string member, string? instance = null) => new()
    {
        GroupId = "g",
        MemberId = member,
        InstanceId = instance,
        RebalanceTimeoutMs = 300_000, // Longer than a busy machine needs for any test here.
        SubscribedTopicNames = ["t"],
        TopicPartitions = [],
    };

    /// <summary>The response in short: epoch, and the partitions if they have changed; or the error.</summary>
    private async Task<string> Send(ConsumerGroupHeartbeatRequest request)
    {
        var response = await Ask(request, 1);
        if (response.ErrorCode is not ErrorCode.None) return response.ErrorCode.ToString();
        Assert.Equal(request.MemberId, response.MemberId);
        var partitions = response.Assignment?.SelectMany(topic => topic.Partitions);
        return partitions is null ? $"{response.MemberEpoch}" : $"{response.MemberEpoch}: {string.Join(",", partitions)}";
    }

    private Task<string> Join(string member, string? instance = null) => Send(ToJoin(member, instance));

    /// <param name="owned">Null: it has not changed.</param>
    private Task<string> Beat(string member, int epoch, int[]? owned = null, string? instance = null) => Send(new()
    {
        GroupId = "g",
        MemberId = member,
        MemberEpoch = epoch,
        InstanceId = instance,
        TopicPartitions = owned is null ? null : Of(owned),
    });

    private async Task Ready()
    {
        await Ask(new FindCoordinatorRequest(CoordinatorType.Group, ["g"]), 4);
        // A heartbeat would create an empty group, which rejects the test's first request while it is stopping.
        var fetch = new OffsetFetchRequest([new("g", [new("t", [0])])]);
        await UntilAsync(async () => (await Ask(fetch, 9)).Groups[0].ErrorCode is ErrorCode.None);
    }

    private async Task<DescribedGroup<ConsumerGroupDescribeResponse.Member>> Describe() =>
        (await Ask(new ConsumerGroupDescribeRequest(["g"]), 1)).Groups[0];

    private async Task<ErrorCode> Commit(string member, int epoch, int partition, long offset = 42) => (await Ask(new OffsetCommitRequest
    {
        GroupId = "g",
        MemberId = member,
        GenerationIdOrMemberEpoch = epoch,
        Topics = [new("t", [new(partition, new(offset), Epoch.None, null)])],
    }, 9)).Topics[0].Partitions[0].ErrorCode;

    [Fact]
    public async Task A_partition_moves_after_its_owner_has_given_it_up()
    {
        await Ready();
        Assert.Equal("1: 0,1", await Join("a"));
        Assert.Equal("1", await Beat("a", 1, [0, 1]));
        Assert.Equal("Stable", (await Describe()).GroupState);

        Assert.Equal("2: ", await Join("b")); // Both partitions still belong to a.
        Assert.Equal("Reconciling", (await Describe()).GroupState);
        Assert.Equal("1: 0", await Beat("a", 1)); // It must give up partition 1.
        Assert.Equal("2", await Beat("b", 2));
        Assert.Equal("1: 0", await Beat("a", 1, [0, 1])); // It has not done so.
        Assert.Equal(ErrorCode.None, await Commit("a", 1, 0));
        Assert.Equal("2: 0", await Beat("a", 1, [0]));
        Assert.Equal("2: 1", await Beat("b", 2));
        Assert.Equal("Stable", (await Describe()).GroupState);

        Assert.Equal("-1", await Beat("a", -1));
        Assert.Equal("3: 0,1", await Beat("b", 2));
        Assert.Equal(nameof(ErrorCode.UnknownMemberId), await Beat("a", 2));
    }

    [Fact]
    public async Task A_static_member_returns_to_its_partitions_without_a_rebalance()
    {
        await Ready();
        Assert.Equal("1: 0,1", await Join("a", "i"));
        Assert.Equal(nameof(ErrorCode.UnreleasedInstanceId), await Join("b", "i"));
        Assert.Equal("-2", await Beat("a", -2, instance: "i"));
        Assert.Equal("1: 0,1", await Join("b", "i"));
        Assert.Equal(nameof(ErrorCode.FencedInstanceId), await Beat("a", 1, instance: "i"));
        Assert.Equal("1", await Beat("b", 1, [0, 1], "i"));
    }

    [Fact]
    public async Task A_member_with_a_wrong_epoch_joins_again_without_partitions()
    {
        await Ready();
        await Join("a");
        Assert.Equal(nameof(ErrorCode.FencedMemberEpoch), await Beat("a", 7));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await Commit("a", 7, 0));
        Assert.Equal("1: 0,1", await Join("a"));
        Assert.Equal(ErrorCode.None, await Commit("a", 1, 0));
    }

    [Fact]
    public async Task A_silent_member_loses_its_partitions_when_its_session_ends()
    {
        await Ready();
        await Join("a");
        await Join("b");
        Configure("consumer.session.timeout.ms", "1000");
        await Beat("a", 1); // Its last heartbeat. A session has the length that is configured then.
        Configure("consumer.session.timeout.ms", "300000");
        await UntilAsync(async () => await Beat("b", 2) is "3: 0,1");
        Assert.Equal(nameof(ErrorCode.UnknownMemberId), await Beat("a", 1));
    }

    [Fact]
    public async Task A_member_that_keeps_revoked_partitions_is_removed_after_its_rebalance_timeout()
    {
        await Ready();
        Assert.Equal("1: 0,1", await Send(ToJoin("a") with { RebalanceTimeoutMs = 300 }));
        await Join("b");
        await UntilAsync(async () => await Beat("a", 1, [0, 1]) == nameof(ErrorCode.UnknownMemberId));
        Assert.Equal("3: 0,1", await Beat("b", 2));
    }

    [Fact]
    public async Task A_group_changes_its_protocol_while_its_members_go_on()
    {
        await Ready();
        var classic = new JoinGroupRequest
        {
            GroupId = "g",
            SessionTimeoutMs = 300_000,
            RebalanceTimeoutMs = 300_000,
            ProtocolType = "consumer",
            Protocols = [new("range", Subscription)],
        };
        var joined = await Ask(classic, 3);
        Assert.Equal([0, 1], await Sync(joined));

        Assert.Equal("2: ", await Join("new")); // The group upgrades.
        Assert.Equal("consumer", await Type());
        Assert.Equal(ErrorCode.RebalanceInProgress, await HeartbeatOf(joined));
        joined = await Ask(classic with { MemberId = joined.MemberId }, 3);
        Assert.Equal((ErrorCode.None, 2, ""), (joined.ErrorCode, joined.GenerationId, joined.Leader));
        Assert.Equal([0], await Sync(joined));
        Assert.Equal("2: 1", await Beat("new", 2));
        Assert.Equal(
            [ConsumerMemberType.Classic, ConsumerMemberType.Consumer], (await Describe()).Members.Select(member => member.MemberType));

        Assert.Equal("-1", await Beat("new", -1)); // The group downgrades.
        await UntilAsync(async () => await Type() == "classic");
        Assert.Equal(ErrorCode.RebalanceInProgress, await HeartbeatOf(joined));
        joined = await Ask(classic with { MemberId = joined.MemberId }, 3);
        Assert.Equal([0, 1], await Sync(joined));

        async Task<string?> Type() => (await Ask(new ListGroupsRequest(), 5)).Groups.SingleOrDefault().GroupType;
    }

    private async Task<IEnumerable<int>> Sync(JoinGroupResponse joined)
    {
        var synced = await Ask(new SyncGroupRequest { GroupId = "g", GenerationId = joined.GenerationId, MemberId = joined.MemberId }, 3);
        Assert.Equal(ErrorCode.None, synced.ErrorCode);
        return ConsumerProtocol.ReadAssignment(synced.Assignment).Select(each => each.Partition);
    }

    private async Task<ErrorCode> HeartbeatOf(JoinGroupResponse joined) =>
        (await Ask(new HeartbeatRequest("g", joined.GenerationId, joined.MemberId), 3)).ErrorCode;

    [Fact]
    public async Task Members_and_a_move_of_partitions_survive_a_restart_of_the_coordinator()
    {
        await Ready();
        await Join("a");
        await Join("b");
        Assert.Equal("1: 0", await Beat("a", 1));
        RestartBroker();
        await UntilAsync(async () => (await Describe()).ErrorCode is ErrorCode.None);
        Assert.Equal("1: 0", await Beat("a", 1, [0, 1])); // It still has partition 1.
        Assert.Equal("2", await Beat("b", 2));
        Assert.Equal("2: 0", await Beat("a", 1, [0]));
        Assert.Equal("2: 1", await Beat("b", 2));
    }

    [Fact]
    public async Task A_member_learns_only_what_the_log_has()
    {
        await Ready();
        ReplicaOf("g").Tell(new FakeReplica.Hold());
        var joining = Join("a");
        await UntilAsync(async () => (await Describe()).Members.Length == 1);
        Assert.False(joining.IsCompleted);
        ReplicaOf("g").Tell(new FakeReplica.Release());
        Assert.Equal("1: 0,1", await joining);

        ReplicaOf("g").Tell(new FakeReplica.Refuse(ErrorCode.NotEnoughReplicas));
        Assert.Equal(nameof(ErrorCode.CoordinatorNotAvailable), await Join("b"));
        ReplicaOf("g").Tell(new FakeReplica.Refuse(ErrorCode.None));
        Assert.Equal("2: ", await Join("b")); // The client repeats its request.
        Assert.Equal("1: 0", await Beat("a", 1));
    }
}
