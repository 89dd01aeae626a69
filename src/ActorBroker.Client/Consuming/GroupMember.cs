using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>What a consumer subscribes to.</summary>
/// <param name="Topics">The names of the topics. The list may be empty.</param>
/// <param name="Pattern">An RE2 expression for whole topic names, or null. The broker evaluates it, except with the classic
/// protocol.</param>
internal sealed record Subscription(IReadOnlyCollection<string> Topics, string? Pattern);

/// <summary>A member of a group with the consumer protocol (KIP-848). The broker assigns partitions, and the member reaches its assignment
/// in steps that its heartbeats report. It first releases partitions, and then gets those that other members have released.</summary>
/// <remarks>This class has no clock and sends nothing. The member reads only <see cref="Owned"/> partitions. It joins in epoch 0, and owns
/// nothing then.</remarks>
/// <param name="id">The member id, which the member chooses and keeps for its whole life (KIP-1082).</param>
internal sealed class GroupMember(string groupId, string id, ConsumerOptions options, Subscription subscription)
{
    private const int LeavingEpoch = -1;
    private const int AwayEpoch = -2;

    private HashSet<TopicIdPartition> _assigned = [];

    /// <summary>The broker does not know the whole state of the member, because the member joins or an answer is missing.</summary>
    private bool _sendsAll = true;
    private bool _sendsOwned;

    public string Id { get; } = id;

    /// <summary>The member epoch for commits, or 0 if the member is not in the group.</summary>
    public int Epoch { get; private set; }

    /// <summary>The broker may have received a heartbeat, whether its answer has arrived or not.</summary>
    public bool MayBeInGroup { get; private set; }

    /// <summary>The partitions that the member reads, or has not released yet.</summary>
    public HashSet<TopicIdPartition> Owned { get; } = [];

    /// <summary>The partitions that the member must release when the application has finished their records.</summary>
    public IEnumerable<TopicIdPartition> ToRelease => Owned.Except(_assigned);

    /// <summary>The partitions that the member may begin to read.</summary>
    public IEnumerable<TopicIdPartition> ToAccept => _assigned.Except(Owned);

    /// <summary>The broker waits for the next heartbeat.</summary>
    public bool IsHeartbeatDue => Epoch == 0 || _sendsOwned;

    /// <summary>Builds the next heartbeat, which contains only the fields that the broker does not know.</summary>
    public ConsumerGroupHeartbeatRequest Heartbeat()
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = groupId,
            MemberId = Id,
            MemberEpoch = Epoch,
            InstanceId = options.GroupInstanceId,
            TopicPartitions = _sendsAll || _sendsOwned ? ToTopics(Owned) : null,
        };
        _sendsOwned = false;
        MayBeInGroup = true;
        return !_sendsAll ? request : request with
        {
            RebalanceTimeoutMs = (int)options.MaxPollInterval.TotalMilliseconds,
            SubscribedTopicNames = [.. subscription.Topics],
            SubscribedTopicRegex = subscription.Pattern,
            ServerAssignor = options.RemoteAssignor,
        };
    }

    /// <summary>The broker has accepted the heartbeat.</summary>
    public void Receive(GroupHeartbeatResponse response)
    {
        _sendsAll = false;
        Epoch = response.MemberEpoch;
        if (response.Assignment is { } topics)
            _assigned = [.. topics.SelectMany(t => t.Partitions, (t, partition) => new TopicIdPartition(t.TopicId, partition))];
    }

    /// <summary>It is unknown whether the broker has received the heartbeat.</summary>
    public void Unanswered() => _sendsAll = true;

    public void Accept(IEnumerable<TopicIdPartition> partitions)
    {
        Owned.UnionWith(partitions);
        _sendsOwned = true;
    }

    public void Release(IEnumerable<TopicIdPartition> partitions)
    {
        Owned.ExceptWith(partitions);
        _sendsOwned = true;
    }

    /// <summary>The group has removed the member, and other members may read its partitions. It joins again without partitions.</summary>
    public void Removed()
    {
        Owned.Clear();
        _assigned.Clear();
        Epoch = 0;
        _sendsAll = true;
        MayBeInGroup = false;
    }

    /// <summary>The last request of the member. The partitions of a static member stay reserved until its session ends, so that its process
    /// can be restarted without a rebalance.</summary>
    public ConsumerGroupHeartbeatRequest Leave() => new()
    {
        GroupId = groupId,
        MemberId = Id,
        MemberEpoch = options.GroupInstanceId is null ? LeavingEpoch : AwayEpoch,
        InstanceId = options.GroupInstanceId,
    };

    private static TopicIdPartitions[] ToTopics(IEnumerable<TopicIdPartition> partitions) =>
        [.. partitions.GroupBy(p => p.Topic).Select(topic => new TopicIdPartitions(topic.Key, [.. topic.Select(p => p.Partition)]))];
}
