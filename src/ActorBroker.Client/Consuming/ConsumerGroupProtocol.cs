using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

/// <summary>The consumer protocol (KIP-848): sends the heartbeats of a <see cref="GroupMember"/>, and applies its assignment to the
/// consumer.</summary>
internal sealed class ConsumerGroupProtocol(
    GroupCoordinator coordinator, ConsumerOptions options, Subscription subscription, IAssignmentListener consumer)
    : GroupProtocol(coordinator)
{
    private static readonly Task<List<TopicIdPartition>> Idle = Task.FromResult<List<TopicIdPartition>>([]);

    private readonly GroupMember _member = new(coordinator.GroupId, Guid.NewGuid().ToString(), options, subscription);
    private readonly ILogger _log = coordinator.Client.Options.Logging.CreateLogger<GroupMembership>();
    private readonly Dictionary<TopicId, string> _names = [];

    /// <summary>Releases and starts partitions while the heartbeats continue. Its result is the released partitions.</summary>
    private Task<List<TopicIdPartition>> _reconciling = Idle;

    /// <summary>A copy of the member's epoch for other threads.</summary>
    private volatile int _epoch;

    /// <summary>When the member began its current attempt to join.</summary>
    private long _joinsSince = coordinator.Client.Options.Time.GetTimestamp();

    public override Committer Committer => new(_epoch, _member.Id, options.GroupInstanceId);

    public override bool IsStepDue => _member.IsHeartbeatDue;

    public override bool MustLeave => _member.MayBeInGroup;

    public override async Task<TimeSpan> StepAsync(CancellationToken stop)
    {
        await TakeReleasedAsync();
        var connection = await Coordinator.ConnectAsync(stop);
        var response = await connection.SendAsync(_member.Heartbeat(), stop);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        _member.Receive(response);
        _epoch = _member.Epoch;
        return TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs);
    }

    public override async Task ReconcileAsync(CancellationToken stop)
    {
        await TakeReleasedAsync();
        if (!_reconciling.IsCompleted) return; // The application may take long to finish its records.
        List<TopicIdPartition> leaving = [.. _member.ToRelease];
        List<TopicIdPartition> coming = [.. _member.ToAccept];
        await RequestNamesAsync(coming, stop);
        coming.RemoveAll(p => !_names.ContainsKey(p.Topic)); // This broker does not know the topic yet.
        if (leaving.Count + coming.Count == 0)
        {
            if (_member.Epoch > 0) Joined.TrySetResult();
            return;
        }
        if (coming.Count > 0) _member.Accept(coming);
        var released = Named(leaving);
        var assigned = Named(coming);
        var topicIds = coming.DistinctBy(p => p.Topic).ToDictionary(p => _names[p.Topic], p => p.Topic);
        _reconciling = Task.Run(
            async () =>
            {
                if (released.Count > 0) await consumer.ReleaseAsync(released);
                if (assigned.Count > 0) await consumer.AssignAsync(assigned, topicIds);
                return leaving;
            },
            CancellationToken.None);
        _ = _reconciling.ContinueWith(_ => Wakeup.Set(), TaskScheduler.Default);
    }

    public override bool IsRemoval(ErrorCode error) => error is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch;

    /// <summary>Also retries for a while if the instance id is in use, because a crashed static member keeps it until its session
    /// ends.</summary>
    public override bool IsRetriable(Exception error) =>
        error is KafkaException { Code: ErrorCode.UnreleasedInstanceId }
            ? Options.Time.GetElapsedTime(_joinsSince) < Options.RetryTimeout
            : base.IsRetriable(error);

    public override void StepFailed() => _member.Unanswered();

    public override async Task LoseAsync(ErrorCode removal)
    {
        _member.Removed();
        _epoch = 0;
        await consumer.LoseAsync(); // This call ends the wait for unfinished records.
        await _reconciling;
        await consumer.LoseAsync(); // This call removes the partitions that were being assigned.
        _reconciling = Idle;
        _joinsSince = Options.Time.GetTimestamp();
    }

    public override Task LeaveAsync(BrokerConnection connection, CancellationToken cancellation) =>
        connection.SendAsync(_member.Leave(), cancellation);

    private async Task TakeReleasedAsync()
    {
        if (!_reconciling.IsCompleted || await _reconciling is not { Count: > 0 } released) return;
        _member.Release(released);
        _reconciling = Idle;
    }

    private async Task RequestNamesAsync(List<TopicIdPartition> partitions, CancellationToken stop)
    {
        var unknown = partitions.Select(p => p.Topic).Where(topic => !_names.ContainsKey(topic)).ToHashSet();
        if (unknown.Count == 0) return;
        try
        {
            var metadata = await Coordinator.Client.RefreshByIdAsync(unknown, stop);
            foreach (var topic in unknown)
                if (metadata.NameOf(topic) is { } name) _names[topic] = name;
        }
        catch (Exception e) when (Retry.IsRetriable(e))
        {
            Log.RefreshFailed(_log, e.Message); // The next heartbeat tries again.
        }
    }

    private List<TopicPartition> Named(List<TopicIdPartition> partitions) =>
        partitions.ConvertAll(p => new TopicPartition(_names[p.Topic], p.Partition));
}
