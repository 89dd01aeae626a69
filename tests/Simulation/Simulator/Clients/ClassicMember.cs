using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>A member with the classic protocol: JoinGroup, SyncGroup and Heartbeat. It releases its partitions at each rebalance, as
/// consumers with the eager protocol do.</summary>
/// <param name="protocol">If the coordinator knows it, it assigns the partitions. Otherwise the member that leads does.</param>
internal sealed class ClassicMember(GroupMember.Place place, string protocol) : GroupMember(place)
{
    private const short JoinVersion = 9, SyncVersion = 5, HeartbeatVersion = 4, LeaveVersion = 5;

    private bool _leads;
    private int _plannedPartitions;

    protected override short OffsetsVersion => 8;

    protected override async Task StepAsync(Link link)
    {
        if (Generation < 0)
        {
            await JoinAsync(link);
            return;
        }
        await Cluster.PauseAsync(1);
        var sent = Cluster.Node.World.Now;
        var beat = await link.AskAsync(
            new HeartbeatRequest(Group, Generation, MemberId, Instance), HeartbeatVersion, ClusterClient.Timeout);
        if (beat.ErrorCode != ErrorCode.None && beat.ErrorCode != ErrorCode.RebalanceInProgress)
        {
            await FailedAsync(beat.ErrorCode);
            return;
        }
        if (beat.ErrorCode == ErrorCode.None) Renewed(sent);
        var rebalances = beat.ErrorCode == ErrorCode.RebalanceInProgress || await SeesMorePartitionsAsync();
        if (rebalances || Cluster.Node.Random.Next(3) > 0) await CommitAsync(link);
        if (rebalances) Revoke();
    }

    protected override async Task SendLeaveAsync(Link link)
    {
        if (Instance is not null) return; // A static member sends no LeaveGroup.
        await link.AskAsync(new LeaveGroupRequest(Group, [new(MemberId)]), LeaveVersion, ClusterClient.Timeout);
    }

    protected override void Forget()
    {
        Revoke();
        MemberId = "";
    }

    protected override void Refused(ErrorCode error)
    {
        switch (error)
        {
            case ErrorCode.RebalanceInProgress or ErrorCode.IllegalGeneration: Revoke(); break;
            case ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId: Forget(); break;
            default: Unexpected(error); break;
        }
    }

    /// <summary>Joins again with the same member id.</summary>
    private void Revoke()
    {
        Release(Owned);
        Generation = -1;
        _leads = false;
    }

    /// <summary>The leader sometimes checks for new partitions.</summary>
    private async Task<bool> SeesMorePartitionsAsync()
    {
        if (!_leads || Cluster.Node.Random.Next(8) > 0) return false;
        await Cluster.RefreshAsync(Topic);
        return Cluster.PartitionsOf(Topic) > _plannedPartitions;
    }

    private async Task JoinAsync(Link link)
    {
        var joined = await link.AskAsync(
            new JoinGroupRequest
            {
                GroupId = Group,
                SessionTimeoutMs = (int)SessionTimeout.TotalMilliseconds,
                RebalanceTimeoutMs = (int)RebalanceTimeout.TotalMilliseconds,
                MemberId = MemberId,
                GroupInstanceId = Instance,
                ProtocolType = ConsumerProtocol.Type,
                Protocols = [new(protocol, ConsumerProtocol.Subscription(Topic))],
            },
            JoinVersion,
            RebalanceTimeout + ClusterClient.Timeout);
        if (joined.ErrorCode == ErrorCode.MemberIdRequired)
        {
            MemberId = joined.MemberId;
            return;
        }
        if (joined.ErrorCode != ErrorCode.None)
        {
            await FailedAsync(joined.ErrorCode);
            return;
        }
        MemberId = joined.MemberId;
        _leads = joined.Leader == MemberId;
        var sent = Cluster.Node.World.Now;
        if (await SyncAsync(link, joined) is not { } assigned) return;
        Generation = joined.GenerationId;
        Own(assigned, sent);
        if (!await TryReadAsync(link, assigned, Generation)) Revoke();
    }

    private async Task<int[]?> SyncAsync(Link link, JoinGroupResponse joined)
    {
        SyncGroupRequest.MemberAssignment[] plan = [];
        if (_leads && !joined.SkipAssignment)
        {
            await Cluster.RefreshAsync(Topic);
            _plannedPartitions = Cluster.PartitionsOf(Topic);
            plan = Divide([.. joined.Members.Select(m => m.MemberId)], joined.GenerationId);
            Plan(joined, plan);
        }
        var synced = await link.AskAsync(
            new SyncGroupRequest
            {
                GroupId = Group,
                GenerationId = joined.GenerationId,
                MemberId = MemberId,
                GroupInstanceId = Instance,
                ProtocolType = ConsumerProtocol.Type,
                ProtocolName = protocol,
                Assignments = plan,
            },
            SyncVersion,
            RebalanceTimeout + ClusterClient.Timeout);
        if (synced.ErrorCode == ErrorCode.None) return ConsumerProtocol.Partitions(synced.Assignment);
        await FailedAsync(synced.ErrorCode);
        return null;
    }

    private SyncGroupRequest.MemberAssignment[] Divide(string[] members, int generation)
    {
        var partitions = Enumerable.Range(0, _plannedPartitions).ToLookup(p => (p + generation) % members.Length);
        return
        [
            .. members.Select((m, i) => new SyncGroupRequest.MemberAssignment(
                m, ConsumerProtocol.Assignment(Topic, [.. partitions[i]]))),
        ];
    }

    private void Plan(JoinGroupResponse joined, SyncGroupRequest.MemberAssignment[] plan) => Recorder.Planned(new(
        Group, joined.GenerationId, joined.Members.ToImmutableDictionary(
            m => m.GroupInstanceId ?? m.MemberId,
            m => Partitions(plan.First(p => p.MemberId == m.MemberId).Assignment))));

    private ImmutableArray<TopicPartition> Partitions(byte[] assignment) =>
        [.. ConsumerProtocol.Partitions(assignment).Order().Select(p => new TopicPartition(Topic, p))];
}
