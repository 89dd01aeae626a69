using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>A member with the consumer protocol (KIP-848): it has only heartbeats, and keeps the partitions that stay with it.</summary>
internal sealed class ConsumerMember(GroupMember.Place place) : GroupMember(place)
{
    private const short HeartbeatVersion = 1;
    private const int LeaveEpoch = -1, AwayEpoch = -2;

    private TopicId _topic;

    /// <summary>The next heartbeat has all fields, because the coordinator may not know them.</summary>
    private bool _sendsAll;

    /// <summary>The next heartbeat acknowledges the last assignment.</summary>
    private bool _hasNews;

    /// <summary>When the first heartbeat was sent whose response, even a lost one, may have revoked partitions. The coordinator removes the
    /// member one rebalance timeout later, whatever heartbeats follow, unless it has given them up.</summary>
    private TimeSpan? _mayRevokeSince;

    protected override short OffsetsVersion => 9;

    protected override async Task StepAsync(Link link)
    {
        if (Generation > 0) await Cluster.PauseAsync(1);
        var all = _sendsAll || Generation == 0;
        var saysOwned = all || _hasNews;
        _sendsAll = true;
        _hasNews = false; // If there is no response.
        var sent = Cluster.Node.World.Now;
        var revokedAt = _mayRevokeSince ??= sent;
        var beat = await BeatAsync(link, Generation, all, saysOwned);
        _sendsAll = beat.ErrorCode != ErrorCode.None;
        _hasNews = false;
        if (beat.ErrorCode != ErrorCode.None)
        {
            await FailedAsync(beat.ErrorCode);
            return;
        }
        var revokes = beat.Assignment is { } kept && Owned.Except(kept.SelectMany(each => each.Partitions)).Any();
        var latest = revokedAt + RebalanceTimeout - SessionTimeout;
        Renewed(revokes && latest < sent ? latest : sent);
        if (!revokes) _mayRevokeSince = null;
        Generation = beat.MemberEpoch;
        if (beat.Assignment is { } assignment)
            await ChangeAsync(link, [.. assignment.SelectMany(each => each.Partitions)], assignment, sent);
        if (await TryReadAsync(link, Unread, Generation) && Cluster.Node.Random.Next(3) > 0) await CommitAsync(link);
    }

    protected override async Task SendLeaveAsync(Link link)
    {
        if (Generation > 0) await BeatAsync(link, Instance is null ? LeaveEpoch : AwayEpoch, all: false, saysOwned: false);
    }

    protected override void Forget()
    {
        Release(Owned);
        var id = new byte[16];
        Cluster.Node.Random.NextBytes(id);
        MemberId = new Guid(id).ToString();
        Generation = 0;
    }

    protected override void Refused(ErrorCode error)
    {
        switch (error)
        {
            case ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch:
                Release(Owned);
                Generation = 0;
                break;
            case ErrorCode.FencedInstanceId: Forget(); break;
            case ErrorCode.StaleMemberEpoch: break; // The next heartbeat tells the new epoch.
            default: Unexpected(error); break;
        }
    }

    private async Task ChangeAsync(Link link, HashSet<int> assigned, TopicIdPartitions[] assignment, TimeSpan sent)
    {
        if (assignment.Length > 0) _topic = assignment[0].TopicId;
        var revoked = Owned.Where(partition => !assigned.Contains(partition)).ToList();
        if (revoked.Count > 0) await CommitAsync(link);
        if (Generation == 0) return; // The coordinator has refused the commit, because it has removed the member.
        Release(revoked);
        Own(assigned.Except(Owned), sent);
        _hasNews = true;
    }

    private Task<GroupHeartbeatResponse> BeatAsync(Link link, int epoch, bool all, bool saysOwned) => link.AskAsync(
        new ConsumerGroupHeartbeatRequest
        {
            GroupId = Group,
            MemberId = MemberId,
            MemberEpoch = epoch,
            InstanceId = Instance,
            RebalanceTimeoutMs = all ? (int)RebalanceTimeout.TotalMilliseconds : -1,
            SubscribedTopicNames = all ? [Topic] : null,
            TopicPartitions = !saysOwned ? null : Owned.Count == 0 ? [] : [new(_topic, [.. Owned.Order()])],
        },
        HeartbeatVersion, ClusterClient.Timeout);
}
