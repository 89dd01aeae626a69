using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Invalid requests of members and of clients that commit offsets.</summary>
public sealed class BadGroupRequests : AcceptanceTest
{
    private const string Group = "g";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Client.CreateAsync("t", 1);
        await Client.FindCoordinatorAsync(Group);
    }

    [Fact]
    public async Task Without_a_commit_OffsetFetch_returns_minus_1_without_an_error()
    {
        var none = await Client.CommittedAsync(Group, "t", 0);
        Assert.Equal((ErrorCode.None, Offset.None), (none.ErrorCode, none.CommittedOffset));
        Assert.Equal(Offset.None, (await Client.CommittedAsync(Group, "unknown", 7)).CommittedOffset);
    }

    [Fact]
    public async Task A_new_member_first_gets_its_id()
    {
        var first = await JoinAsync("");
        Assert.Equal(ErrorCode.MemberIdRequired, first.ErrorCode);
        Assert.Equal(ErrorCode.None, (await JoinAsync(first.MemberId)).ErrorCode);
        Assert.Equal(ErrorCode.UnknownMemberId, (await JoinAsync("unknown")).ErrorCode);
    }

    [Fact]
    public async Task All_requests_of_an_unknown_member_are_refused()
    {
        var (_, generation) = await MemberAsync();
        await AllAnswerAsync(ErrorCode.UnknownMemberId, "unknown", generation, null);
    }

    [Fact]
    public async Task All_requests_of_an_old_generation_are_refused()
    {
        var (member, generation) = await MemberAsync();
        await AllAnswerAsync(ErrorCode.IllegalGeneration, member, generation - 1, null);
        await AllAnswerAsync(ErrorCode.IllegalGeneration, member, generation + 1, null);
        await AllAnswerAsync(ErrorCode.None, member, generation, null);
    }

    [Fact]
    public async Task A_second_member_with_an_instance_id_fences_the_first()
    {
        var (first, generation) = await MemberAsync("i");
        var (second, next) = await MemberAsync("i");
        Assert.NotEqual(first, second);
        await AllAnswerAsync(ErrorCode.FencedInstanceId, first, generation, "i");
        await AllAnswerAsync(ErrorCode.None, second, next, "i");
    }

    [Fact]
    public async Task The_response_to_a_heartbeat_announces_a_rebalance()
    {
        var (member, generation) = await MemberAsync();
        using var other = await ConnectAsync();
        var id = (await other.AskAsync(ToJoin("", ""))).MemberId;
        var joining = other.AskAsync(ToJoin(id, ""));
        await UntilAsync(async () => await HeartbeatAsync(member, generation, null) == ErrorCode.RebalanceInProgress);
        var again = await JoinAsync(member);
        Assert.Equal((ErrorCode.None, generation + 1), (again.ErrorCode, again.GenerationId));
        Assert.Equal(generation + 1, (await joining).GenerationId);
    }

    private Task<JoinGroupResponse> JoinAsync(string member, string instance = "") => Client.AskAsync(ToJoin(member, instance));

    private static JoinGroupRequest ToJoin(string member, string instance) => new()
    {
        GroupId = Group,
        SessionTimeoutMs = 30_000,
        RebalanceTimeoutMs = 30_000,
        MemberId = member,
        GroupInstanceId = instance.Length > 0 ? instance : null,
        ProtocolType = "consumer",
        Protocols = [new("range", [])],
    };

    /// <summary>Makes a stable group with one member.</summary>
    private async Task<(string Id, int Generation)> MemberAsync(string instance = "")
    {
        var joined = await JoinAsync("", instance);
        if (joined.ErrorCode == ErrorCode.MemberIdRequired) joined = await JoinAsync(joined.MemberId);
        Assert.Equal(ErrorCode.None, joined.ErrorCode);
        var sync = new SyncGroupRequest
        {
            GroupId = Group,
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            GroupInstanceId = instance.Length > 0 ? instance : null,
            Assignments = [new(joined.MemberId, [1])],
        };
        Assert.Equal(ErrorCode.None, (await Client.AskAsync(sync)).ErrorCode);
        return (joined.MemberId, joined.GenerationId);
    }

    private async Task AllAnswerAsync(ErrorCode error, string member, int generation, string? instance)
    {
        Assert.Equal(error, await HeartbeatAsync(member, generation, instance));
        var sync = new SyncGroupRequest
        {
            GroupId = Group,
            GenerationId = generation,
            MemberId = member,
            GroupInstanceId = instance,
        };
        Assert.Equal(error, (await Client.AskAsync(sync)).ErrorCode);
        var commit = new OffsetCommitRequest
        {
            GroupId = Group,
            GenerationIdOrMemberEpoch = generation,
            MemberId = member,
            GroupInstanceId = instance,
            Topics = [new("t", [new(0, new(5), Epoch.None, "")])],
        };
        Assert.Equal(error, (await Client.AskAsync(commit, version: 9)).Topics[0].Partitions[0].ErrorCode);
    }

    private async Task<ErrorCode> HeartbeatAsync(string member, int generation, string? instance) =>
        (await Client.AskAsync(new HeartbeatRequest(Group, generation, member, instance))).ErrorCode;
}
