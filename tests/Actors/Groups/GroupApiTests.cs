using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Groups;

/// <summary>The APIs of groups with their handlers, coordinators and logs. Requests and responses are encoded.</summary>
public class GroupApiTests : GroupsTestKit
{
    /// <summary>This group has the same coordinator as the group g.</summary>
    private const string Neighbour = "j";

    private static readonly byte[] Subscription = [0, 1, 0, 0, 0, 1, 0, 1, (byte)'t', 255, 255, 255, 255, 0, 0, 0, 0];

    /// <param name="protocol">The coordinator does not know the default, so a client assigns the partitions.</param>
    private static JoinGroupRequest Join(string group, string memberId = "", string? instance = null, string protocol = "own") => new()
    {
        GroupId = group,
        MemberId = memberId,
        GroupInstanceId = instance,
        SessionTimeoutMs = 300_000, // Longer than a busy machine needs for any test here.
        RebalanceTimeoutMs = 60_000,
        ProtocolType = "consumer",
        Protocols = [new(protocol, Subscription)],
    };

    private static SyncGroupRequest Sync(
        string group, int generation, string memberId, params (string To, byte[] What)[] given) => new()
        {
            GroupId = group,
            GenerationId = generation,
            MemberId = memberId,
            Assignments = [.. given.Select(each => new SyncGroupRequest.MemberAssignment(each.To, each.What))],
        };

    private static OffsetCommitRequest Commit(
        string group, long offset, string topic = "t", int generation = -1, string memberId = "") => new()
        {
            GroupId = group,
            GenerationIdOrMemberEpoch = generation,
            MemberId = memberId,
            Topics = [new(topic, [new(0, new(offset), new(3), "note")])],
        };

    /// <summary>Repeats the request while the coordinator loads, as clients do.</summary>
    private async Task<OffsetFetchResponse.Group> Fetch(string group, short version = 9)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        while (true)
        {
            var response = await Ask(new OffsetFetchRequest([new(group, [new("t", [0])])]), version);
            var found = response.Groups[0];
            if (found.ErrorCode is not (ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator)) return found;
            await Task.Delay(1, timeout.Token);
        }
    }

    private async Task<long> Offset(string group) => (await Fetch(group)).Topics[0].Partitions[0].CommittedOffset.Value;

    /// <summary>The number of reads of the group's partition: a coordinator reads it only to load the groups.</summary>
    private Task<int> Reads(string group) => ReplicaOf(group).Ask<int>(new FakeReplica.CountReads(), MaxWait);

    /// <summary>Makes a group with one member that has all partitions.</summary>
    private async Task<JoinGroupResponse> StableMember(string group)
    {
        await Ready(group);
        var assigned = await Ask(Join(group), 5);
        var joined = await Ask(Join(group, assigned.MemberId), 5);
        Assert.Equal(ErrorCode.None, joined.ErrorCode);
        var synced = await Ask(Sync(group, joined.GenerationId, joined.MemberId, (joined.MemberId, [1, 2])), 5);
        Assert.Equal((ErrorCode.None, "own"), (synced.ErrorCode, synced.ProtocolName));
        Assert.Equal([1, 2], synced.Assignment);
        return joined;
    }

    private async Task Ready(string group)
    {
        var found = await Ask(new FindCoordinatorRequest(CoordinatorType.Group, [group]), 4);
        Assert.Equal(ErrorCode.None, found.Coordinators[0].ErrorCode);
        await Fetch(group);
        // Tests also name groups of other partitions, whose coordinators load on their own.
        await UntilAsync(async () => (await Ask(new ListGroupsRequest(), 5)).ErrorCode is ErrorCode.None);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(6)]
    public async Task The_first_FindCoordinator_creates_the_offsets_topic(short version)
    {
        var found = (await Ask(new FindCoordinatorRequest(CoordinatorType.Group, ["g"]), version)).Coordinators[0];
        Assert.Equal((ErrorCode.None, Self, "broker.test", 9092), (found.ErrorCode, found.NodeId, found.Host, found.Port));
    }

    [Fact]
    public async Task FindCoordinator_for_share_groups_gets_an_error_after_which_clients_do_not_retry()
    {
        var found = (await Ask(new FindCoordinatorRequest(CoordinatorType.Share, ["x"]), 6)).Coordinators[0];
        Assert.Equal(ErrorCode.InvalidRequest, found.ErrorCode);
        Assert.NotNull(found.ErrorMessage);
    }

    [Fact]
    public async Task A_request_before_the_offsets_topic_exists_is_refused() =>
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (await Ask(new HeartbeatRequest("g", 1, "m"), 4)).ErrorCode);

    [Fact]
    public async Task A_request_for_a_group_of_another_broker_is_refused()
    {
        var elsewhere = PartitionImage.New(0, [new BrokerId(2)]);
        Publish(new MetadataEvent.TopicCreated(new TopicImage(TopicImage.ConsumerOffsets, new TopicId(9), [elsewhere])));
        Assert.Equal(ErrorCode.NotCoordinator, (await Ask(new HeartbeatRequest("g", 1, "m"), 4)).ErrorCode);
    }

    [Fact]
    public async Task A_broker_without_a_lease_refuses_requests_for_groups()
    {
        await Ready("g");
        HasLease(false);
        Assert.Equal(ErrorCode.NotCoordinator, (await Ask(new HeartbeatRequest("g", 1, "m"), 4)).ErrorCode);
        var found = await Ask(new FindCoordinatorRequest(CoordinatorType.Group, ["g"]), 4);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, found.Coordinators[0].ErrorCode);
        HasLease(true);
        await Ready("g");
    }

    [Fact]
    public async Task Each_member_gets_its_part_of_the_leaders_assignment()
    {
        await Ready("g");
        var leader = await Ask(Join("g"), 0); // Versions before 4 join at once.
        var second = Ask(Join("g"), 0);
        JoinGroupResponse again;
        do
        {
            again = await Ask(Join("g", leader.MemberId), 5);
        }
        while (again.Members.Length < 2);
        var follower = await second;
        Assert.Equal((2, leader.MemberId), (follower.GenerationId, follower.Leader));
        Assert.Equal(Subscription, again.Members[1].Metadata);

        var waiting = Ask(Sync("g", 2, follower.MemberId), 3);
        await Ask(Sync("g", 2, leader.MemberId, (leader.MemberId, [0]), (follower.MemberId, [1])), 3);
        Assert.Equal([1], (await waiting).Assignment);
        Assert.Equal(ErrorCode.None, (await Ask(new HeartbeatRequest("g", 2, follower.MemberId), 0)).ErrorCode);
    }

    [Fact]
    public async Task The_coordinator_assigns_the_partitions_and_rebalances_when_a_topic_has_more()
    {
        await Ready("g");
        var joined = await Ask(Join("g", protocol: "range"), 3);
        Assert.Equal((ErrorCode.None, ""), (joined.ErrorCode, joined.Leader));
        Assert.Empty(joined.Members);
        var synced = await Ask(Sync("g", 1, joined.MemberId), 3);
        Assert.Equal([new("t", 0), new("t", 1)], ConsumerProtocol.ReadAssignment(synced.Assignment));
        var described = (await Ask(new DescribeGroupsRequest(["g"]), 5)).Groups[0].Members[0];
        Assert.Equal(Subscription, described.MemberMetadata);
        Assert.Equal(synced.Assignment, described.MemberAssignment);

        Publish(NewTopic("other", 1));
        Assert.Equal(ErrorCode.None, (await Ask(new HeartbeatRequest("g", 1, joined.MemberId), 0)).ErrorCode);
        AddPartition("t");
        var heartbeat = ErrorCode.None;
        while (heartbeat is ErrorCode.None) heartbeat = (await Ask(new HeartbeatRequest("g", 1, joined.MemberId), 0)).ErrorCode;
        Assert.Equal(ErrorCode.RebalanceInProgress, heartbeat);
        var again = await Ask(Join("g", joined.MemberId, protocol: "range"), 3);
        Assert.Equal(3, ConsumerProtocol.ReadAssignment((await Ask(Sync("g", again.GenerationId, again.MemberId), 3)).Assignment).Count);
    }

    [Fact]
    public async Task A_rebalance_timeout_may_have_any_value()
    {
        await Ready("g"); // Older versions of Kafka Streams use int.MaxValue.
        var first = await Ask(Join("g") with { RebalanceTimeoutMs = int.MaxValue }, 3);
        Assert.Equal(ErrorCode.None, first.ErrorCode);
        Assert.Equal(ErrorCode.None, (await Ask(Sync("g", 1, first.MemberId, (first.MemberId, [0])), 3)).ErrorCode);
        var second = Ask(Join("g") with { RebalanceTimeoutMs = -5 }, 3);
        var heartbeat = new HeartbeatRequest("g", 1, first.MemberId);
        await UntilAsync(async () => (await Ask(heartbeat, 3)).ErrorCode is ErrorCode.RebalanceInProgress);
        await Ask(Join("g", first.MemberId) with { RebalanceTimeoutMs = int.MaxValue }, 3);
        Assert.Equal(2, (await second).GenerationId);
    }

    [Fact]
    public async Task A_group_is_empty_after_its_last_member_has_left()
    {
        var member = await StableMember("g");
        var left = await Ask(new LeaveGroupRequest("g", [new(member.MemberId), new("unknown")]), 5);
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownMemberId], left.Members.Select(each => each.ErrorCode));
        Assert.Equal("Empty", (await Ask(new DescribeGroupsRequest(["g"]), 5)).Groups[0].GroupState);
        Assert.Equal(ErrorCode.UnknownMemberId, (await Ask(new LeaveGroupRequest("g", [new("unknown")]), 1)).ErrorCode);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(9)]
    public async Task All_versions_of_OffsetFetch_return_a_committed_offset(short version)
    {
        await Ready("g");
        var committed = await Ask(Commit("g", 42), version);
        Assert.Equal(ErrorCode.None, committed.Topics[0].Partitions[0].ErrorCode);
        for (short fetch = 1; fetch <= 9; fetch++)
        {
            var found = (await Fetch("g", fetch)).Topics[0].Partitions[0];
            Assert.Equal((42, "note", ErrorCode.None), (found.CommittedOffset.Value, found.Metadata, found.ErrorCode));
        }
        var all = await Ask(new OffsetFetchRequest([new("g", null), new("other", null)]), 8);
        Assert.Equal(["t", null], all.Groups.Select(each => each.Topics.SingleOrDefault().Name));
    }

    [Fact]
    public async Task A_partition_without_a_committed_offset_has_no_error()
    {
        await Ready("g");
        var found = (await Fetch("g")).Topics[0].Partitions[0];
        Assert.Equal(OffsetFetchResponse.Partition.None(0), found);
    }

    [Fact]
    public async Task Only_the_commits_for_partitions_that_do_not_exist_are_refused()
    {
        await Ready("g");
        OffsetCommitRequest.Partition Of(int index) => new(index, new(1), Epoch.None, null);
        var committed = await Ask(Commit("g", 5) with { Topics = [new("no-such", [Of(0)]), new("t", [Of(7), Of(1)])] }, 8);
        Assert.Equal([ErrorCode.UnknownTopicOrPartition, ErrorCode.UnknownTopicOrPartition, ErrorCode.None],
            committed.Topics.SelectMany(topic => topic.Partitions).Select(each => each.ErrorCode));
    }

    [Fact]
    public async Task In_version_10_topics_have_ids()
    {
        await Ready("g");
        var known = IdOf("t");
        var unknown = new TopicId(7);
        OffsetCommitRequest.Partition Of(int index) => new(index, new(42), Epoch.None, null);
        var commit = Commit("g", 42) with { Topics = [new("", [Of(0)], unknown), new("", [Of(7), Of(1)], known), new("", [Of(0)])] };
        var committed = await Ask(commit, 10);
        Assert.Equal([unknown, known, TopicId.None], committed.Topics.Select(topic => topic.TopicId));
        Assert.Equal([ErrorCode.UnknownTopicId, ErrorCode.UnknownTopicOrPartition, ErrorCode.None, ErrorCode.UnknownTopicId],
            committed.Topics.SelectMany(topic => topic.Partitions).Select(each => each.ErrorCode));

        var asked = new OffsetFetchRequest([new("g", [new("", [0], unknown), new("", [0, 1], known)]), new("g", null)]);
        var groups = (await Ask(asked, 10)).Groups;
        Assert.Equal([unknown, known], groups[0].Topics.Select(topic => topic.TopicId));
        Assert.Equal([(-1, ErrorCode.UnknownTopicId), (-1, ErrorCode.None), (42, ErrorCode.None)],
            groups[0].Topics.SelectMany(topic => topic.Partitions).Select(each => (each.CommittedOffset.Value, each.ErrorCode)));
        var all = Assert.Single(groups[1].Topics);
        Assert.Equal((known, 42), (all.TopicId, Assert.Single(all.Partitions).CommittedOffset.Value));
    }

    [Fact]
    public async Task A_commit_is_answered_when_the_log_has_it()
    {
        await Ready("g");
        ReplicaOf("g").Tell(new FakeReplica.Hold());
        var commit = Ask(Commit("g", 42), 8);
        Assert.Equal(-1, await Offset("g"));
        Assert.False(commit.IsCompleted);
        ReplicaOf("g").Tell(new FakeReplica.Release());
        Assert.Equal(ErrorCode.None, (await commit).Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(42, await Offset("g"));
    }

    [Fact]
    public async Task A_commit_that_the_log_refuses_is_refused()
    {
        await Ready("g");
        ReplicaOf("g").Tell(new FakeReplica.Refuse(ErrorCode.NotEnoughReplicas));
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (await Ask(Commit("g", 42), 8)).Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Offsets_members_and_assignments_survive_a_restart()
    {
        var member = await StableMember("g");
        await Ask(Commit("g", 42, generation: 1, memberId: member.MemberId), 8);
        await Ask(Commit("simple", 7), 8);
        RestartBroker();
        Assert.Equal(42, await Offset("g"));
        Assert.Equal(7, await Offset("simple"));
        Assert.Equal(ErrorCode.None, (await Ask(new HeartbeatRequest("g", 1, member.MemberId), 4)).ErrorCode);
        Assert.Equal([1, 2], (await Ask(Sync("g", 1, member.MemberId), 5)).Assignment);
    }

    /// <summary>librdkafka repeats a refused JoinGroup after up to three seconds. On a busy machine, a short load may take longer than
    /// requests wait, so there are several attempts.</summary>
    [Fact]
    public async Task A_request_waits_for_the_end_of_a_short_load()
    {
        await Ready("g");
        await Ask(Commit("g", 42), 8);
        var error = ErrorCode.CoordinatorLoadInProgress;
        for (var loads = 0; loads < 20 && error is not ErrorCode.None; loads++)
        {
            ReplicaOf("g").Tell(new FakeReplica.Uncommitted(1));
            RestartBroker();
            var read = await Reads("g");
            await UntilAsync(async () => await Reads("g") > read);
            var asked = Ask(new OffsetFetchRequest([new("g", [new("t", [0])])]), 9);
            ReplicaOf("g").Tell(new FakeReplica.Uncommitted(0));
            error = (await asked).Groups[0].ErrorCode;
        }
        Assert.Equal(ErrorCode.None, error);
    }

    /// <summary>Found by simulation: a new leader of the partition returned an offset that it then truncated.</summary>
    [Fact]
    public async Task Offsets_above_the_high_watermark_are_not_returned()
    {
        await Ready("g");
        await Ask(Commit("g", 42), 8);
        ReplicaOf("g").Tell(new FakeReplica.Uncommitted(1));
        RestartBroker();
        var read = await Reads("g");
        await UntilAsync(async () => await Reads("g") >= read + 5);
        var asked = await Ask(new OffsetFetchRequest([new("g", [new("t", [0])])]), 9);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, asked.Groups[0].ErrorCode);
        ReplicaOf("g").Tell(new FakeReplica.Uncommitted(0));
        Assert.Equal(42, await Offset("g"));
    }

    [Fact]
    public async Task Below_min_insync_replicas_groups_are_served_and_uncommitted_offsets_are_unstable()
    {
        var member = await StableMember("g");
        await Ask(Commit("g", 42, generation: 1, memberId: member.MemberId), 8);
        ReplicaOf("g").Tell(new FakeReplica.Uncommitted(1, CanCommit: false));
        RestartBroker();
        await UntilAsync(async () => (await Ask(new HeartbeatRequest("g", 1, member.MemberId), 4)).ErrorCode == ErrorCode.None);
        Assert.Equal(42, await Offset("g"));
        Assert.Equal(ErrorCode.UnstableOffsetCommit, await ErrorOfStable());
        ReplicaOf("g").Tell(new FakeReplica.Uncommitted(0));
        await UntilAsync(async () => await ErrorOfStable() == ErrorCode.None);

        async Task<ErrorCode> ErrorOfStable() =>
            (await Ask(new OffsetFetchRequest([new("g", [new("t", [0])])], RequireStable: true), 9))
                .Groups[0].Topics[0].Partitions[0].ErrorCode;
    }

    [Fact]
    public async Task Below_min_insync_replicas_a_group_with_uncommitted_members_is_not_served()
    {
        var member = await StableMember("g");
        ReplicaOf("g").Tell(new FakeReplica.Uncommitted(1, CanCommit: false));
        RestartBroker();
        await UntilAsync(async () => (await Ask(new HeartbeatRequest(Neighbour, 1, "m"), 4)).ErrorCode == ErrorCode.UnknownMemberId);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, await Heartbeat());
        ReplicaOf("g").Tell(new FakeReplica.Uncommitted(0));
        await UntilAsync(async () => await Heartbeat() == ErrorCode.None);

        async Task<ErrorCode> Heartbeat() => (await Ask(new HeartbeatRequest("g", 1, member.MemberId), 4)).ErrorCode;
    }

    [Fact]
    public async Task A_transaction_that_ends_before_its_group_is_served_commits_the_groups_offsets()
    {
        await Ready("g");
        AppendInTransaction("g", 42, producer: 9);
        await StableMember("g");
        ReplicaOf("g").Tell(new FakeReplica.Uncommitted(1, CanCommit: false));
        RestartBroker();
        await UntilAsync(async () => (await Ask(new HeartbeatRequest(Neighbour, 1, "m"), 4)).ErrorCode == ErrorCode.UnknownMemberId);
        CommitTransaction("g", producer: 9);
        ReplicaOf("g").Tell(new FakeReplica.Uncommitted(0));
        Assert.Equal(42, await Offset("g"));
    }

    [Fact]
    public async Task Waiting_requests_get_an_error_when_the_coordinator_stops()
    {
        await StableMember("g");
        var waiting = Ask(Join("g"), 3);
        await UntilAsync(async () => (await Ask(new DescribeGroupsRequest(["g"]), 5)).Groups[0].GroupState == "PreparingRebalance");
        RestartBroker();
        Assert.Equal(ErrorCode.NotCoordinator, (await waiting).ErrorCode);
    }

    [Fact]
    public async Task After_a_commit_with_an_unknown_outcome_the_groups_have_what_the_log_has()
    {
        var member = await StableMember("g");
        ReplicaOf("g").Tell(new FakeReplica.Hold());
        var end = LogEndOf("g");
        var unknown = Ask(Commit("g", 42, generation: 1, memberId: member.MemberId), 8);
        await UntilAsync(() => Task.FromResult(LogEndOf("g") > end));
        ReplicaOf("g").Tell(new FakeReplica.Release(ErrorCode.RequestTimedOut));
        Assert.Equal(ErrorCode.NotCoordinator, (await unknown).Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(42, await Offset("g"));
        Assert.Equal(ErrorCode.None, (await Ask(new HeartbeatRequest("g", 1, member.MemberId), 4)).ErrorCode);
    }

    [Fact]
    public async Task When_the_replicas_actor_stops_its_appends_fail_and_the_groups_are_loaded_again()
    {
        await Ready("g");
        await Ask(Commit("g", 41), 8);
        ReplicaOf("g").Tell(new FakeReplica.Hold());
        var lost = Ask(Commit("g", 42), 8);
        await UntilAsync(() => Task.FromResult(LogEndOf("g") == new Offset(2)));
        RestartReplicaOf("g");
        Assert.Equal(ErrorCode.NotCoordinator, (await lost).Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(42, await Offset("g")); // The log has the record of the failed commit.
    }

    [Fact]
    public async Task After_the_failure_of_a_group_all_groups_of_the_partition_are_loaded_again()
    {
        await Ready("g");
        await Ask(Commit("g", 42), 8);
        var read = await Reads("g");
        FailGroup("g");
        await UntilAsync(async () => await Reads("g") > read);
        Assert.Equal(42, await Offset("g"));
    }

    [Fact]
    public async Task A_malformed_record_is_ignored()
    {
        await Ready("g");
        await Ask(Commit("g", 41), 8);
        AppendMalformed("g");
        await Ask(Commit("g", 42), 8);
        RestartBroker();
        Assert.Equal(42, await Offset("g"));
    }

    [Fact]
    public async Task A_log_larger_than_the_buffer_is_loaded()
    {
        await Ready("g");
        for (var i = 1; i <= 200; i++)
        {
            var commit = new OffsetCommitRequest.Partition(i % 2, new(i), Epoch.None, new string('x', 100));
            await Ask(Commit("g", i) with { Topics = [new("t", [commit])] }, 8);
        }
        RestartBroker();
        Assert.Equal(200, await Offset("g"));
    }

    [Fact]
    public async Task Groups_are_loaded_again_in_a_new_leader_epoch()
    {
        await Ready("g");
        await Ask(Commit("g", 42), 8);
        var read = await Reads("g");
        PublishEpoch(new Epoch(1));
        await UntilAsync(async () => await Reads("g") > read);
        Assert.Equal(42, await Offset("g"));
    }

    [Fact]
    public async Task DescribeGroups_and_ListGroups_show_the_group()
    {
        var member = await StableMember("g");
        await Ask(Commit("simple", 7), 8);
        var described = (await Ask(new DescribeGroupsRequest(["g", "none"], IncludeAuthorizedOperations: true), 5)).Groups;
        var stable = described[0];
        Assert.Equal(("Stable", "consumer", "own"), (stable.GroupState, stable.ProtocolType, stable.ProtocolData));
        Assert.Equal(AuthorizedOperations.AllOfGroup, stable.AuthorizedOperations);
        var shown = Assert.Single(described[0].Members);
        Assert.Equal((member.MemberId, "client", "/127.0.0.1"), (shown.MemberId, shown.ClientId, shown.ClientHost));
        Assert.Equal([1, 2], shown.MemberAssignment);
        Assert.Equal(("Dead", ErrorCode.None), (described[1].GroupState, described[1].ErrorCode));
        var unknown = (await Ask(new DescribeGroupsRequest(["none"], IncludeAuthorizedOperations: true), 6)).Groups[0];
        Assert.Equal(("Dead", ErrorCode.GroupIdNotFound), (unknown.GroupState, unknown.ErrorCode));
        Assert.Equal(("Group none not found.", AuthorizedOperations.NotRequested), (unknown.ErrorMessage, unknown.AuthorizedOperations));

        await UntilAsync(async () => (await Ask(new ListGroupsRequest(), 5)).Groups.Length == 2);
        var stableOnes = new ListGroupsRequest { StatesFilter = ["stable"], TypesFilter = ["Classic"] };
        // The coordinator receives the state of the group later.
        await UntilAsync(async () => (await Ask(stableOnes, 5)).Groups.Length > 0);
        var listed = await Ask(stableOnes, 5);
        Assert.Equal([new("g", "consumer", "Stable", "classic")], listed.Groups);
        Assert.Empty((await Ask(new ListGroupsRequest { TypesFilter = ["share"] }, 5)).Groups);
    }

    [Fact]
    public async Task Any_client_can_read_why_a_group_rebalanced()
    {
        var member = await StableMember("g");
        await Ask(new LeaveGroupRequest("g", [new(member.MemberId, Reason: "the consumer is being closed")]), 5);
        var history = await Ask(new DescribeGroupHistoryRequest("g"), 0);
        Assert.Equal(ErrorCode.None, history.ErrorCode);
        Assert.Equal([(1, 1), (2, 0)], history.Rebalances.Select(each => (each.Generation, each.Members)));
        Assert.Equal(
            [$"{member.MemberId} joined", $"{member.MemberId} left: the consumer is being closed"],
            history.Rebalances.SelectMany(each => each.Reasons));
        Assert.Equal(ErrorCode.GroupIdNotFound, (await Ask(new DescribeGroupHistoryRequest("none"), 0)).ErrorCode);
    }

    [Fact]
    public async Task A_deleted_group_stays_deleted_after_a_restart()
    {
        var member = await StableMember("g");
        await Ask(Commit("g", 42, generation: 1, memberId: member.MemberId), 8);
        Assert.Equal([ErrorCode.NonEmptyGroup, ErrorCode.GroupIdNotFound],
            (await Ask(new DeleteGroupsRequest(["g", "none"]), 2)).Results.Select(each => each.ErrorCode));
        await Ask(new LeaveGroupRequest("g", [new(member.MemberId)]), 5);
        Assert.Equal(ErrorCode.None, (await Ask(new DeleteGroupsRequest(["g"]), 1)).Results[0].ErrorCode);
        Assert.Equal(-1, await Offset("g"));
        RestartBroker();
        Assert.Equal(-1, await Offset("g"));
        Assert.Equal("Dead", (await Ask(new DescribeGroupsRequest(["g"]), 5)).Groups[0].GroupState);
    }

    [Fact]
    public async Task Offsets_of_subscribed_topics_are_not_deleted()
    {
        var member = await StableMember("g");
        Publish(NewTopic("unread", 1));
        await Ask(Commit("g", 1, generation: 1, memberId: member.MemberId), 8);
        await Ask(Commit("g", 2, "unread", 1, member.MemberId), 8);
        var deleted = await Ask(new OffsetDeleteRequest("g", [new("t", [0]), new("unread", [0, 5])]), 0);
        Assert.Equal([ErrorCode.GroupSubscribedToTopic, ErrorCode.None, ErrorCode.UnknownTopicOrPartition],
            deleted.Topics.SelectMany(topic => topic.Partitions).Select(each => each.ErrorCode));
        Assert.Equal("t", Assert.Single((await Ask(new OffsetFetchRequest([new("g", null)]), 8)).Groups[0].Topics).Name);
    }

    [Fact]
    public async Task Offsets_of_a_deleted_topic_are_deleted()
    {
        await Ready("g");
        await Ask(Commit("g", 42), 8);
        DeleteTopic("t");
        await UntilAsync(async () => await Offset("g") == -1);
    }

    [Fact]
    public async Task An_empty_group_id_is_refused()
    {
        Assert.Equal(ErrorCode.InvalidGroupId, (await Ask(Join(""), 5)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidGroupId, (await Ask(Sync("", 1, "m"), 5)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidGroupId, (await Ask(new HeartbeatRequest("", 1, "m"), 4)).ErrorCode);
    }
}
