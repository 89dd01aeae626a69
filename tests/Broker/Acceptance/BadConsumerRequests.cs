using System.Net;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Invalid and very large requests of group members get Kafka's error codes, and other groups are served.</summary>
public sealed class BadConsumerRequests : AcceptanceTest
{
    private const string Group = "g";

    private static readonly byte[] Subscription = [0, 0, 0, 0, 0, 1, 0, 1, (byte)'t', 255, 255, 255, 255];

    public BadConsumerRequests()
    {
        Configs["offsets.topic.num.partitions"] = "1"; // All groups have the same coordinator.
        Configs["group.consumer.max.size"] = "3";
        Configs["group.consumer.assignment.interval.ms"] = "0";
    }

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Client.CreateAsync("t", 2);
        await Client.FindCoordinatorAsync(Group);
        Assert.Equal(ErrorCode.None, (await Client.AskAsync(ToJoin("good"))).ErrorCode);
    }

    /// <summary>The members of the group go on, so its coordinator has not failed.</summary>
    public override async Task DisposeAsync()
    {
        var beat = await BeatAsync(new() { GroupId = Group, MemberId = "good", MemberEpoch = 1 });
        Assert.Contains(beat, new[] { ErrorCode.None, ErrorCode.FencedMemberEpoch });
        await base.DisposeAsync();
    }

    private static ConsumerGroupHeartbeatRequest ToJoin(string member, string group = Group) => new()
    {
        GroupId = group,
        MemberId = member,
        RebalanceTimeoutMs = 60_000,
        SubscribedTopicNames = ["t"],
        TopicPartitions = [],
    };

    private async Task<ErrorCode> BeatAsync(ConsumerGroupHeartbeatRequest request) => (await Client.AskAsync(request)).ErrorCode;

    [Fact]
    public async Task Heartbeats_that_make_no_sense_are_refused()
    {
        var join = ToJoin("a");
        var known = new ConsumerGroupHeartbeatRequest { GroupId = Group, MemberId = "good", MemberEpoch = 1 };
        (ErrorCode, ConsumerGroupHeartbeatRequest)[] requests =
        [
            (ErrorCode.InvalidRequest, join with { GroupId = "" }),
            (ErrorCode.InvalidRequest, join with { MemberId = "" }),
            (ErrorCode.InvalidRequest, join with { InstanceId = "" }),
            (ErrorCode.InvalidRequest, join with { RackId = "" }),
            (ErrorCode.InvalidRequest, join with { MemberEpoch = int.MinValue }),
            (ErrorCode.InvalidRequest, join with { RebalanceTimeoutMs = int.MinValue }),
            (ErrorCode.InvalidRequest, join with { SubscribedTopicNames = null }),
            (ErrorCode.InvalidRequest, join with { TopicPartitions = [new(new TopicId(1), [0])] }),
            (ErrorCode.InvalidRequest, known with { MemberEpoch = -2 }),
            (ErrorCode.InvalidRequest,
                join with { SubscribedTopicNames = [.. Enumerable.Range(0, 5000).Select(i => $"{i}{new string('x', 240)}")] }),
            (ErrorCode.UnsupportedAssignor, join with { ServerAssignor = new string('x', 32_767) }),
            (ErrorCode.InvalidRegularExpression, join with { SubscribedTopicRegex = "(" }),
            (ErrorCode.InvalidRegularExpression, join with { SubscribedTopicRegex = "(a{1000}){1000}" }),
            (ErrorCode.InvalidRegularExpression, join with { SubscribedTopicRegex = new string('(', 32_767) }),
            (ErrorCode.UnknownMemberId, known with { MemberId = "unknown" }),
            (ErrorCode.UnknownMemberId, known with { MemberId = "unknown", MemberEpoch = -1 }),
            (ErrorCode.UnknownMemberId, known with { InstanceId = "unknown" }),
            (ErrorCode.FencedMemberEpoch, known with { MemberEpoch = int.MaxValue }),
        ];
        foreach (var (error, request) in requests)
        {
            var response = await Client.AskAsync(request);
            Assert.Equal((error, request), (response.ErrorCode, request));
            Assert.InRange(response.ErrorMessage?.Length ?? 0, 0, 1000); // Clients refuse strings of more than 32 KB.
        }
    }

    [Fact]
    public async Task Owned_partitions_may_be_many_unknown_and_duplicate()
    {
        TopicIdPartitions unknown = new(new TopicId(7), [.. Enumerable.Range(-10, (WireReader.MaxRequestItems / 2) - 1)]);
        var request =
            new ConsumerGroupHeartbeatRequest { GroupId = Group, MemberId = "good", MemberEpoch = 1, TopicPartitions = [unknown, unknown] };
        Assert.Equal(ErrorCode.None, await BeatAsync(request));
    }

    [Fact]
    public async Task A_rebalance_timeout_may_be_very_long() =>
        Assert.Equal(ErrorCode.None, await BeatAsync(ToJoin("a") with { RebalanceTimeoutMs = int.MaxValue }));

    [Fact]
    public async Task A_full_group_refuses_more_members()
    {
        Assert.Equal([ErrorCode.None, ErrorCode.None, ErrorCode.GroupMaxSizeReached],
            [await BeatAsync(ToJoin("a")), await BeatAsync(ToJoin("b")), await BeatAsync(ToJoin("c"))]);
        Assert.Equal(ErrorCode.None, await BeatAsync(ToJoin("b")));
    }

    [Theory]
    [InlineData(32_767)]
    [InlineData(10_000)]
    public async Task Ids_may_have_32_KB(int length)
    {
        var text = new string('ä', length / 2);
        using var other = await ConnectAsync();
        var joined = await other.AskAsync(ToJoin(text, group: text) with { InstanceId = text, RackId = text });
        Assert.Equal((ErrorCode.None, text), (joined.ErrorCode, joined.MemberId));
        Assert.Equal(text, (await other.AskAsync(new ConsumerGroupDescribeRequest([text]))).Groups[0].Members[0].MemberId);
        Assert.Equal(ErrorCode.None, await other.CommitAsync(new string('g', 32_767), "t", 0, 1));

        var classic = new JoinGroupRequest
        {
            GroupId = $"{text[1..]}c",
            GroupInstanceId = text,
            SessionTimeoutMs = 30_000,
            ProtocolType = "consumer",
            Protocols = [new("range", Subscription)],
        };
        var member = await other.AskAsync(classic);
        Assert.Equal(ErrorCode.None, member.ErrorCode);
        var sync = new SyncGroupRequest { GroupId = classic.GroupId, GenerationId = 1, MemberId = member.MemberId, GroupInstanceId = text };
        Assert.Equal(ErrorCode.None, (await other.AskAsync(sync)).ErrorCode);
    }

    /// <summary>Kafka has this limit, because records could not contain longer ones.</summary>
    [Fact]
    public async Task Longer_ids_close_the_connection()
    {
        using var other = await ConnectAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => other.AskAsync(ToJoin(new string('x', 32_768))));

        // Invalid bytes become longer characters.
        var join = new JoinGroupRequest
        {
            GroupId = Group,
            SessionTimeoutMs = 30_000,
            ProtocolType = "consumer",
            Protocols = [new("range", Subscription)],
        };
        using var wire = new WireWriter();
        var frame = wire.BeginFrame();
        wire.Int16((short)ApiKey.JoinGroup);
        wire.Int16(3);
        wire.Int32(1);
        wire.Utf8String([.. Enumerable.Repeat((byte)0xff, 32_767)], flexible: false);
        join.Write(wire, 3);
        wire.EndFrame(frame);
        using var raw = await RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
        await raw.SendAsync(wire.WrittenSpan.ToArray());
        Assert.True(await raw.IsClosedByBrokerAsync());
    }

    [Fact]
    public async Task A_member_that_the_coordinator_does_not_understand_assigns_the_partitions()
    {
        byte[][] garbage = [[], [0], [255, 255], [0, 0, 127, 255, 255, 255], [0, 1, 0, 0, 0, 1, 0, 1, (byte)'t', 0, 0, 0, 9, 1],
            Encoding.UTF8.GetBytes("garbage")];
        for (var i = 0; i < garbage.Length; i++)
        {
            var joined = await Client.AskAsync(
                new JoinGroupRequest
                {
                    GroupId = $"garbage-{i}",
                    SessionTimeoutMs = 30_000,
                    ProtocolType = "consumer",
                    Protocols = [new("range", garbage[i])],
                },
                version: 3);
            Assert.Equal((ErrorCode.None, joined.MemberId), (joined.ErrorCode, joined.Leader));
            // Members by KIP-848 can't join such a group. The others go on.
            Assert.Contains(
                await BeatAsync(ToJoin("a", $"garbage-{i}")), new[] { ErrorCode.CoordinatorLoadInProgress, ErrorCode.GroupIdNotFound });
            var sync = new SyncGroupRequest
            {
                GroupId = $"garbage-{i}",
                GenerationId = 1,
                MemberId = joined.MemberId,
                Assignments = [new(joined.MemberId, garbage[i])],
            };
            Assert.Equal(garbage[i], (await Client.AskAsync(sync)).Assignment);
            Assert.Equal(ErrorCode.GroupIdNotFound, await BeatAsync(ToJoin("a", $"garbage-{i}")));
        }
        // In a group with the consumer protocol they are refused.
        var refused = new JoinGroupRequest
        {
            GroupId = Group,
            SessionTimeoutMs = 30_000,
            ProtocolType = "consumer",
            Protocols = [new("range", garbage[^1])],
        };
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (await Client.AskAsync(refused)).ErrorCode);
    }

    [Fact]
    public async Task Commits_of_a_wrong_epoch_or_for_unknown_partitions_are_refused()
    {
        async Task<ErrorCode> CommitAsync(string member, int epoch, int partition) => (await Client.AskAsync(
            new OffsetCommitRequest
            {
                GroupId = Group,
                MemberId = member,
                GenerationIdOrMemberEpoch = epoch,
                Topics = [new("t", [new(partition, new(1), Epoch.None, null)])],
            },
            version: 9)).Topics[0].Partitions[0].ErrorCode;
        Assert.Equal(ErrorCode.None, await CommitAsync("good", 1, 0));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await CommitAsync("good", 1, 2));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await CommitAsync("good", 1, -1));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync("good", 2, 0));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync("unknown", 1, 0));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync("", -1, 0));
    }
}
