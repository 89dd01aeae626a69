using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

/// <summary>A member of a group with the classic protocol, the only protocol of brokers before Kafka 4.0. In each rebalance the member
/// releases all its partitions, joins again, and receives its new assignment.</summary>
internal sealed class ClassicGroupMembership : IGroupMembership
{
    private const int NoGeneration = -1;

    private readonly GroupCoordinator _coordinator;
    private readonly ConsumerOptions _options;
    private readonly ClassicAssignment _assignment;
    private readonly ConsumerPartitions _partitions;
    private readonly IAssignmentListener _consumer;
    private readonly ClientOptions _client;
    private readonly ILogger _log;
    private readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private readonly Signal _stepIsDue = new();
    private readonly Signal _reads = new();
    private readonly Task _running;
    private Task _changing = Task.CompletedTask; // This task starts or releases partitions while the member sends heartbeats.
    private volatile string _id = "";
    private volatile int _generation = NoGeneration;
    private bool _mustJoin = true;

    /// <exception cref="ClientConfigException">The pattern of the subscription is not valid.</exception>
    public ClassicGroupMembership(
        GroupCoordinator coordinator, ConsumerOptions options, Subscription subscription, ConsumerPartitions partitions,
        IAssignmentListener consumer)
    {
        (_coordinator, _options, _partitions, _consumer) = (coordinator, options, partitions, consumer);
        _assignment = new(coordinator.Client, subscription, options.Assignors);
        _client = coordinator.Client.Options;
        _log = _client.Logging.CreateLogger<ClassicGroupMembership>();
        _running = Task.Run(RunAsync);
    }

    public Committer Committer => new(_generation, _id, _options.GroupInstanceId);

    public Task Joined => _joined.Task;

    public void Reads() => _reads.Set();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        await LeaveAsync();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                if (_partitions.FindStuck(_client.Time) is { } stuck)
                {
                    _reads.Clear();
                    Log.Stuck(_log, _coordinator.GroupId, stuck, _options.MaxPollInterval);
                    ConsumerMetrics.Stuck(_coordinator.GroupId);
                    await LeaveAsync();
                    await LoseAsync();
                    await _reads.WaitAsync(_stop.Token);
                }
                await StepAsync();
            }
        }
        catch (OperationCanceledException)
        {
            // The consumer is being closed.
        }
    }

    private async Task StepAsync()
    {
        try
        {
            if (_mustJoin && _changing.IsCompleted) await JoinAsync();
            else await HeartbeatAsync();
        }
        catch (KafkaException e) when (e.Code == ErrorCode.RebalanceInProgress)
        {
            // Another rebalance has begun before the member got its partitions, so the member joins again.
        }
        catch (KafkaException e) when (e.Code is ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration)
        {
            Log.Removed(_log, _coordinator.GroupId, e.Message);
            await LoseAsync();
            if (e.Code == ErrorCode.UnknownMemberId) _id = "";
        }
        catch (Exception e) when (Retry.IsRetriable(e))
        {
            Log.HeartbeatFailed(_log, _coordinator.GroupId, e.Message);
            _coordinator.Forget();
            await Task.Delay(_client.MaxRetryBackoff, _client.Time, _stop.Token);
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
    }

    private async Task JoinAsync()
    {
        await _changing;
        var protocols = await _assignment.SubscribeAsync(_stop.Token);
        var connection = await _coordinator.ConnectAsync(_stop.Token);
        var limit = _options.MaxPollInterval + _client.RequestTimeout; // The coordinator answers when all members have joined.
        var request = new JoinGroupRequest
        {
            GroupId = _coordinator.GroupId,
            SessionTimeoutMs = (int)_options.SessionTimeout.TotalMilliseconds,
            RebalanceTimeoutMs = (int)_options.MaxPollInterval.TotalMilliseconds,
            MemberId = _id,
            GroupInstanceId = _options.GroupInstanceId,
            ProtocolType = ConsumerProtocol.Type,
            Protocols = protocols,
        };
        var joined = await connection.SendAsync(request, _stop.Token, timeout: limit);
        if (joined.ErrorCode is ErrorCode.None or ErrorCode.MemberIdRequired) _id = joined.MemberId;
        if (joined.ErrorCode == ErrorCode.MemberIdRequired) return;
        KafkaException.ThrowIfError(joined.ErrorCode);
        var sync = new SyncGroupRequest
        {
            GroupId = _coordinator.GroupId,
            GenerationId = joined.GenerationId,
            MemberId = _id,
            GroupInstanceId = _options.GroupInstanceId,
            ProtocolType = ConsumerProtocol.Type,
            ProtocolName = joined.ProtocolName,
            Assignments = joined.Leader == _id && !joined.SkipAssignment ? await _assignment.AssignAsync(joined, _stop.Token) : [],
        };
        var synced = await connection.SendAsync(sync, _stop.Token, timeout: limit);
        KafkaException.ThrowIfError(synced.ErrorCode);
        var assigned = ConsumerProtocol.ReadAssignment(synced.Assignment);
        (_generation, _mustJoin) = (joined.GenerationId, false);
        Change(async () =>
        {
            if (assigned.Count > 0) await _consumer.AssignAsync(assigned);
            _joined.TrySetResult();
        });
    }

    private async Task HeartbeatAsync()
    {
        var connection = await _coordinator.ConnectAsync(_stop.Token);
        var answer = await connection.SendAsync(
            new HeartbeatRequest(_coordinator.GroupId, _generation, _id, _options.GroupInstanceId), _stop.Token);
        var rebalances = answer.ErrorCode == ErrorCode.RebalanceInProgress;
        if (!rebalances) KafkaException.ThrowIfError(answer.ErrorCode);
        if (!_mustJoin && (rebalances || await _assignment.HaveTopicsChangedAsync(_stop.Token)))
        {
            _mustJoin = true;
            Change(() => _partitions.All is { Length: > 0 } owned ? _consumer.ReleaseAsync(owned) : Task.CompletedTask);
        }
        await _stepIsDue.WaitAsync(_options.HeartbeatInterval, _client.Time, _stop.Token);
    }

    private void Change(Func<Task> change)
    {
        var before = _changing;
        _changing = Task.Run(async () =>
        {
            await before;
            await change();
        });
        _changing.ContinueWith(_ => _stepIsDue.Set(), TaskScheduler.Default);
    }

    private async Task LoseAsync()
    {
        _mustJoin = true;
        await _consumer.LoseAsync(); // This call ends the wait for unfinished records.
        await _changing;
        await _consumer.LoseAsync(); // This call removes the partitions that were being assigned.
        _generation = NoGeneration;
    }

    /// <summary>A static member does not leave, so that its process can restart without a rebalance.</summary>
    private async Task LeaveAsync()
    {
        if (_id.Length == 0 || _options.GroupInstanceId is not null) return;
        using var limit = new CancellationTokenSource(_client.ConnectTimeout, _client.Time);
        try
        {
            var connection = await _coordinator.ConnectAsync(limit.Token);
            await connection.SendAsync(new LeaveGroupRequest(_coordinator.GroupId, [new(_id)]), limit.Token);
        }
        catch (Exception e) // The group removes the member when its session ends.
        {
            Log.LeaveFailed(_log, _coordinator.GroupId, e.Message);
        }
    }
}
