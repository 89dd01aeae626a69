using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

/// <summary>The reactions of a consumer when the group changes its partitions. The member sends heartbeats during each call.</summary>
internal interface IAssignmentListener
{
    /// <param name="topicIds">The ids of the topics, or null if the group assigns topics by name.</param>
    Task AssignAsync(IReadOnlyCollection<TopicPartition> partitions, Dictionary<string, TopicId>? topicIds = null);

    /// <summary>Returns when the application has finished its records, and their offsets are committed.</summary>
    Task ReleaseAsync(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>Drops all partitions without a commit, because other members may have them already.</summary>
    Task LoseAsync();
}

/// <summary>Keeps a consumer in its group with one of the two protocols. Disposing it leaves the group.</summary>
internal interface IGroupMembership : IAsyncDisposable
{
    Committer Committer { get; }

    /// <summary>Completes when the member has its first partitions, or is in the group without any.</summary>
    Task Joined { get; }

    /// <summary>The application asks for records. A member that has left the group joins again.</summary>
    void Reads();
}

/// <summary>Runs a <see cref="GroupMember"/> and sends its heartbeats in the background, whether the application reads or not.</summary>
internal sealed class GroupMembership : IGroupMembership
{
    private readonly GroupCoordinator _coordinator;
    private readonly ConsumerOptions _options;
    private readonly ConsumerPartitions _partitions;
    private readonly IAssignmentListener _consumer;
    private readonly GroupMember _member;
    private readonly ClientOptions _client;
    private readonly ILogger _log;
    private readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private readonly Signal _heartbeatIsDue = new();
    private readonly Signal _reads = new();
    private readonly Task _running;
    private readonly Dictionary<TopicId, string> _names = [];
    private Task<List<TopicIdPartition>> _reconciling = Task.FromResult<List<TopicIdPartition>>([]);
    private TimeSpan _backoff;
    private int _epoch;
    private long _joinsSince;

    public GroupMembership(
        GroupCoordinator coordinator, ConsumerOptions options, Subscription subscription, ConsumerPartitions partitions,
        IAssignmentListener consumer)
    {
        (_coordinator, _options, _partitions, _consumer) = (coordinator, options, partitions, consumer);
        _client = coordinator.Client.Options;
        _log = _client.Logging.CreateLogger<GroupMembership>();
        _backoff = _client.RetryBackoff;
        _joinsSince = _client.Time.GetTimestamp();
        _member = new(coordinator.GroupId, Guid.NewGuid().ToString(), options, subscription);
        _running = Task.Run(RunAsync);
    }

    public Committer Committer => new(Volatile.Read(ref _epoch), _member.Id, _options.GroupInstanceId);

    public Task Joined => _joined.Task;

    public void Reads() => _reads.Set();

    /// <summary>Leaves the group.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        if (_member.MayBeInGroup) await LeaveAsync();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                if (_partitions.FindStuck(_client.Time) is { } stuck) await LeaveStuckAsync(stuck);
                await TakeReleasedAsync();
                var interval = await HeartbeatAsync();
                Volatile.Write(ref _epoch, _member.Epoch);
                await ReconcileAsync();
                if (!_member.IsHeartbeatDue) await _heartbeatIsDue.WaitAsync(interval, _client.Time, _stop.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The consumer is being closed.
        }
        catch (Exception e)
        {
            _partitions.Failed(e); // The application's loop throws the error.
            _joined.TrySetException(e);
        }
    }

    /// <returns>The time until the next heartbeat.</returns>
    private async Task<TimeSpan> HeartbeatAsync()
    {
        try
        {
            var connection = await _coordinator.ConnectAsync(_stop.Token);
            var response = await connection.SendAsync(_member.Heartbeat(), _stop.Token);
            switch (response.ErrorCode)
            {
                case ErrorCode.None:
                    _member.Receive(response);
                    _backoff = _client.RetryBackoff;
                    return TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs);
                case ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch:
                    Log.Removed(_log, _coordinator.GroupId, response.ErrorMessage ?? ErrorTexts.SentenceOf(response.ErrorCode));
                    await LoseAsync();
                    return TimeSpan.Zero;
                default:
                    throw new KafkaException(response.ErrorCode, response.ErrorMessage);
            }
        }
        catch (Exception e) when (Retry.IsRetriable(e) || MayBeReleased(e))
        {
            Log.HeartbeatFailed(_log, _coordinator.GroupId, e.Message);
            _coordinator.Forget();
            _member.Unanswered();
            await Task.Delay(_backoff, _client.Time, _stop.Token);
            _backoff = Retry.NextBackoff(_client, _backoff);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The application gets the error when it reads, and its next read tries again.
            _reads.Clear();
            _partitions.Failed(e);
            _joined.TrySetException(e);
            await LoseAsync();
            await _reads.WaitAsync(_stop.Token);
        }
        return TimeSpan.Zero;
    }

    /// <summary>Whether to retry, because a crashed static member keeps its instance id until its old session ends.</summary>
    private bool MayBeReleased(Exception error) =>
        error is KafkaException { Code: ErrorCode.UnreleasedInstanceId } && _client.Time.GetElapsedTime(_joinsSince) < _client.RetryTimeout;

    private async Task TakeReleasedAsync()
    {
        if (!_reconciling.IsCompleted || await _reconciling is not { Count: > 0 } released) return;
        _member.Release(released);
        _reconciling = Task.FromResult<List<TopicIdPartition>>([]);
    }

    /// <summary>Moves towards the assignment. The application may take long to finish its records.</summary>
    private async Task ReconcileAsync()
    {
        await TakeReleasedAsync();
        if (!_reconciling.IsCompleted) return;
        List<TopicIdPartition> leaving = [.. _member.ToRelease];
        List<TopicIdPartition> coming = [.. _member.ToAccept];
        await RequestNamesAsync(coming);
        coming.RemoveAll(p => !_names.ContainsKey(p.Topic)); // This broker does not know the topic yet.
        if (leaving.Count + coming.Count == 0)
        {
            if (_member.Epoch > 0) _joined.TrySetResult();
            return;
        }
        if (coming.Count > 0) _member.Accept(coming);
        var (released, assigned) = (Named(leaving), Named(coming));
        var topicIds = coming.DistinctBy(p => p.Topic).ToDictionary(p => _names[p.Topic], p => p.Topic);
        _reconciling = Task.Run(async () =>
        {
            if (released.Count > 0) await _consumer.ReleaseAsync(released);
            if (assigned.Count > 0) await _consumer.AssignAsync(assigned, topicIds);
            _heartbeatIsDue.Set();
            return leaving;
        });
    }

    private async Task RequestNamesAsync(List<TopicIdPartition> partitions)
    {
        var unknown = partitions.Select(p => p.Topic).Where(topic => !_names.ContainsKey(topic)).ToHashSet();
        if (unknown.Count == 0) return;
        try
        {
            var metadata = await _coordinator.Client.RefreshByIdAsync(unknown, _stop.Token);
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

    /// <summary>Leaves the group because the application makes no progress, so that other members process the records.</summary>
    private async Task LeaveStuckAsync(string stuck)
    {
        _reads.Clear();
        Log.Stuck(_log, _coordinator.GroupId, stuck, _options.MaxPollInterval);
        ConsumerMetrics.Stuck(_coordinator.GroupId);
        await LeaveAsync();
        await LoseAsync();
        await _reads.WaitAsync(_stop.Token);
    }

    private async Task LoseAsync()
    {
        _member.Removed();
        Volatile.Write(ref _epoch, 0);
        await _consumer.LoseAsync(); // This call ends the wait for unfinished records.
        await _reconciling;
        await _consumer.LoseAsync(); // This call removes the partitions that were being assigned.
        _reconciling = Task.FromResult<List<TopicIdPartition>>([]);
        _joinsSince = _client.Time.GetTimestamp();
    }

    /// <summary>Leaves the group, so that the other members need not wait for the end of the session.</summary>
    private async Task LeaveAsync()
    {
        using var limit = new CancellationTokenSource(_client.ConnectTimeout, _client.Time);
        try
        {
            var connection = await _coordinator.ConnectAsync(limit.Token);
            await connection.SendAsync(_member.Leave(), limit.Token);
        }
        catch (Exception e) // The group removes the member when its session ends.
        {
            Log.LeaveFailed(_log, _coordinator.GroupId, e.Message);
        }
    }
}
