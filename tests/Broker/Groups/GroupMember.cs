using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Groups;

/// <summary>A simple consumer of a group. As leader it assigns the partitions in turn.</summary>
internal sealed class GroupMember(BrokerClient client, string group, int partitions) : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(90);

    private static readonly byte[] Subscription = [0, 0, 0, 0, 0, 1, 0, 1, (byte)'t', 255, 255, 255, 255];

    public string MemberId { get; private set; } = "";

    public int Generation { get; private set; } = -1;

    /// <summary>The assigned partitions of topic t.</summary>
    public byte[] Partitions { get; private set; } = [];

    public static async Task<GroupMember> ConnectAsync(EmbeddedBroker broker, string group, int partitions)
    {
        var client = await BrokerClient.ConnectAsync(broker);
        var find = new FindCoordinatorRequest(CoordinatorType.Group, [group]);
        await UntilAsync(async () => (await client.AskAsync(find)).Coordinators[0].ErrorCode is ErrorCode.None);
        return new(client, group, partitions);
    }

    /// <summary>Joins and syncs until the member has an assignment.</summary>
    public async Task JoinAsync()
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        while (true)
        {
            timeout.Token.ThrowIfCancellationRequested();
            var joined = await client.AskAsync(new JoinGroupRequest
            {
                GroupId = group,
                MemberId = MemberId,
                SessionTimeoutMs = 120_000,
                RebalanceTimeoutMs = 60_000,
                ProtocolType = "consumer",
                Protocols = [new("in turn", Subscription)],
            });
            MemberId = joined.MemberId;
            if (joined.ErrorCode is not ErrorCode.None) continue;
            Generation = joined.GenerationId;
            var synced = await client.AskAsync(new SyncGroupRequest
            {
                GroupId = group,
                GenerationId = Generation,
                MemberId = MemberId,
                Assignments = [.. joined.Members.Select((each, place) => new SyncGroupRequest.MemberAssignment(each.MemberId,
                    [.. Enumerable.Range(0, partitions).Where(i => i % joined.Members.Length == place).Select(i => (byte)i)]))],
            });
            if (synced.ErrorCode is not ErrorCode.None) continue;
            Partitions = synced.Assignment;
            return;
        }
    }

    /// <summary>Stays a member until <paramref name="enough"/>, and joins each rebalance.</summary>
    public async Task StayAsync(Func<bool> enough)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        while (!enough())
        {
            await Task.Delay(20, timeout.Token);
            if (await HeartbeatAsync() is not ErrorCode.None) await JoinAsync();
        }
    }

    public async Task<ErrorCode> HeartbeatAsync() =>
        (await client.AskAsync(new HeartbeatRequest(group, Generation, MemberId))).ErrorCode;

    public async Task<ErrorCode> CommitAsync(int partition, long offset) => (await client.AskAsync(new OffsetCommitRequest
    {
        GroupId = group,
        GenerationIdOrMemberEpoch = Generation,
        MemberId = MemberId,
        Topics = [new("t", [new(partition, new(offset), Epoch.None, null)])],
    }, version: 9)).Topics[0].Partitions[0].ErrorCode;

    public Task LeaveAsync() => client.AskAsync(new LeaveGroupRequest(group, [new(MemberId)]));

    public void Dispose() => client.Dispose();
}
