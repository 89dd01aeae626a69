using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>The classic protocol, the only protocol of brokers before Kafka 4.0. In each rebalance the member releases all its partitions,
/// joins again, and receives its new assignment.</summary>
/// <exception cref="ClientConfigException">The pattern of the subscription is not valid.</exception>
internal sealed class ClassicGroupProtocol(
    GroupCoordinator coordinator, ConsumerOptions options, Subscription subscription, ConsumerPartitions partitions,
    IAssignmentListener consumer)
    : GroupProtocol(coordinator)
{
    private const int NoGeneration = -1;

    private readonly ClassicAssignment _assignment = new(coordinator.Client, subscription, options.Assignors);

    /// <summary>Starts or releases partitions while the heartbeats continue.</summary>
    private Task _changing = Task.CompletedTask;

    /// <summary>The member id, which is empty until the coordinator has chosen one.</summary>
    private volatile string _id = "";
    private volatile int _generation = NoGeneration;

    /// <summary>Whether the member joins as soon as it has released its partitions.</summary>
    private bool _mustJoin = true;

    public override Committer Committer => new(_generation, _id, options.GroupInstanceId);

    public override TimeSpan FirstBackoff => Options.MaxRetryBackoff;

    /// <summary>A static member does not leave, so that its process can restart without a rebalance.</summary>
    public override bool MustLeave => _id.Length > 0 && options.GroupInstanceId is null;

    public override async Task<TimeSpan> StepAsync(CancellationToken stop)
    {
        if (_mustJoin && _changing.IsCompleted)
        {
            await JoinAsync(stop);
            return TimeSpan.Zero;
        }
        await HeartbeatAsync(stop);
        return options.HeartbeatInterval;
    }

    public override bool IsRemoval(ErrorCode error) => error is ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration;

    public override async Task LoseAsync(ErrorCode removal)
    {
        _mustJoin = true;
        await consumer.LoseAsync(); // This call ends the wait for unfinished records.
        await _changing;
        await consumer.LoseAsync(); // This call removes the partitions that were being assigned.
        _generation = NoGeneration;
        if (removal == ErrorCode.UnknownMemberId) _id = "";
    }

    public override Task LeaveAsync(BrokerConnection connection, CancellationToken cancellation) =>
        connection.SendAsync(new LeaveGroupRequest(Coordinator.GroupId, [new(_id)]), cancellation);

    /// <summary>If the coordinator asks for another attempt, or another rebalance has begun, the next step joins again.</summary>
    private async Task JoinAsync(CancellationToken stop)
    {
        await _changing;
        var protocols = await _assignment.SubscribeAsync(stop);
        var connection = await Coordinator.ConnectAsync(stop);
        var limit = options.MaxPollInterval + Options.RequestTimeout; // The coordinator responds when all members have joined.
        var request = new JoinGroupRequest
        {
            GroupId = Coordinator.GroupId,
            SessionTimeoutMs = (int)options.SessionTimeout.TotalMilliseconds,
            RebalanceTimeoutMs = (int)options.MaxPollInterval.TotalMilliseconds,
            MemberId = _id,
            GroupInstanceId = options.GroupInstanceId,
            ProtocolType = ConsumerProtocol.Type,
            Protocols = protocols,
        };
        var joined = await connection.SendAsync(request, stop, timeout: limit);
        if (joined.ErrorCode is ErrorCode.None or ErrorCode.MemberIdRequired) _id = joined.MemberId;
        if (joined.ErrorCode is ErrorCode.MemberIdRequired or ErrorCode.RebalanceInProgress) return;
        KafkaException.ThrowIfError(joined.ErrorCode);
        var sync = new SyncGroupRequest
        {
            GroupId = Coordinator.GroupId,
            GenerationId = joined.GenerationId,
            MemberId = _id,
            GroupInstanceId = options.GroupInstanceId,
            ProtocolType = ConsumerProtocol.Type,
            ProtocolName = joined.ProtocolName,
            Assignments = joined.Leader == _id && !joined.SkipAssignment ? await _assignment.AssignAsync(joined, stop) : [],
        };
        var synced = await connection.SendAsync(sync, stop, timeout: limit);
        if (synced.ErrorCode == ErrorCode.RebalanceInProgress) return;
        KafkaException.ThrowIfError(synced.ErrorCode);
        var assigned = ConsumerProtocol.ReadAssignment(synced.Assignment);
        _generation = joined.GenerationId;
        _mustJoin = false;
        Change(async () =>
        {
            if (assigned.Count > 0) await consumer.AssignAsync(assigned);
            Joined.TrySetResult();
        });
    }

    private async Task HeartbeatAsync(CancellationToken stop)
    {
        var connection = await Coordinator.ConnectAsync(stop);
        var request = new HeartbeatRequest(Coordinator.GroupId, _generation, _id, options.GroupInstanceId);
        var response = await connection.SendAsync(request, stop);
        var rebalances = response.ErrorCode == ErrorCode.RebalanceInProgress;
        if (!rebalances) KafkaException.ThrowIfError(response.ErrorCode);
        if (!_mustJoin && (rebalances || await _assignment.HaveTopicsChangedAsync(stop)))
        {
            _mustJoin = true;
            Change(() => partitions.All is { Length: > 0 } owned ? consumer.ReleaseAsync(owned) : Task.CompletedTask);
        }
    }

    private void Change(Func<Task> change)
    {
        var before = _changing;
        _changing = Task.Run(async () =>
        {
            await before;
            await change();
        });
        _changing.ContinueWith(_ => Wakeup.Set(), TaskScheduler.Default);
    }
}
