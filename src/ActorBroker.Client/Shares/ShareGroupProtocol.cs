using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Shares;

/// <summary>The share group protocol (KIP-932). Members share their partitions, so an assignment applies at once.</summary>
/// <param name="changed">Called after each new assignment.</param>
internal sealed class ShareGroupProtocol(GroupCoordinator coordinator, string[] topics, Action changed) : GroupProtocol(coordinator)
{
    private const int LeavingEpoch = -1;

    private volatile TopicIdPartition[] _assigned = [];

    /// <summary>The member epoch, or 0 if the member is not in the group.</summary>
    private int _epoch;

    /// <summary>The id has the format of Kafka's Uuid, because Kafka's brokers parse it.</summary>
    public string MemberId { get; } = TopicId.Read(Guid.NewGuid().ToByteArray()).ToString();

    /// <summary>The partitions from which the member may fetch. Any thread may read it.</summary>
    public IReadOnlyList<TopicIdPartition> Assigned => _assigned;

    public override bool MustLeave => _epoch != 0;

    public override async Task<TimeSpan> StepAsync(CancellationToken stop)
    {
        var connection = await Coordinator.ConnectAsync(stop);
        var response = await SendAsync(connection, _epoch, stop);
        _epoch = response.MemberEpoch;
        Joined.TrySetResult();
        if (response.Assignment is { } assignment)
        {
            _assigned = [.. assignment.SelectMany(t => t.Partitions, (t, partition) => new TopicIdPartition(t.TopicId, partition))];
            changed();
        }
        return TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs);
    }

    public override bool IsRemoval(ErrorCode error) => _epoch != 0 && error is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch;

    public override Task LoseAsync(ErrorCode removal)
    {
        _epoch = 0;
        _assigned = [];
        return Task.CompletedTask;
    }

    public override Task LeaveAsync(BrokerConnection connection, CancellationToken cancellation) =>
        SendAsync(connection, LeavingEpoch, cancellation);

    /// <summary>Each heartbeat names the topics, so that its response has the whole assignment even if the last one was lost.</summary>
    private async Task<GroupHeartbeatResponse> SendAsync(BrokerConnection connection, int epoch, CancellationToken cancellation)
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = Coordinator.GroupId,
            MemberId = MemberId,
            MemberEpoch = epoch,
            SubscribedTopicNames = topics,
        };
        var response = await connection.SendAsync(request, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response;
    }
}
