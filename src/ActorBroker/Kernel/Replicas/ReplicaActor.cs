using ActorBroker.Core.Quotas;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Producers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas.Fetching;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>
/// The actor for a partition replica. It runs <see cref="ReplicaState"/> on a log that it owns exclusively, and passes each message to the
/// type that handles it: <see cref="LeaderAppends"/>, <see cref="IsrProposer"/>, <see cref="FollowerAppends"/>,
/// <see cref="ReplicaHealth"/>, <see cref="ReplicaReads"/>, <see cref="OffsetLookup"/>, <see cref="KeyLookup"/>, <see cref="ReplicaDisk"/>.
/// </summary>
/// <remarks>
/// It runs on <c>partition-dispatcher</c>, mostly on connection threads, so it only writes to the page cache. Work that may block on the
/// disk runs in the background. Meanwhile the log is lent to it, and messages that would change the log are deferred. An exception other
/// than a storage failure stops the actor, and <see cref="Regions.ReplicaSupervisor"/> starts another one from the log.
/// </remarks>
internal sealed partial class ReplicaActor : UntypedActor, IWithTimers
{
    private const string DiskIsFull = "No space left on the leader's disk. Free up disk space or reduce retention.";

    private static readonly TimeSpan OpenRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReopenDelay = TimeSpan.FromSeconds(1);

    private readonly ReplicaEnvironment _environment;
    private readonly StateAccount _producerMemory;
    private readonly RejectedBatches _refused = new();
    private readonly Queue<(object Message, IActorRef Sender)> _deferred = new();

    /// <summary>The sender of the message that is being handled, which may be a deferred message.</summary>
    private IActorRef _asker = ActorRefs.Nobody;
    private Replica.Assign? _assigned;
    private IsrProposal? _inheritedProposal;
    private (Replica.Stop How, IActorRef Asker)? _stop;

    /// <summary>The move that waits until the disk is idle.</summary>
    private (ILogMove Move, IActorRef Asker)? _switch;
    private bool _isStopping;
    private bool _hasFailed;
    private bool _isOffline;

    /// <summary>True if the controller has this replica as offline, or such a report is in flight.</summary>
    private bool _isReportedOffline;
    private bool _isReportedFull;
    private TimeSpan _nextExpiry = TimeSpan.MaxValue;

    // These fields are set by the first Assign.
    private LocalReplica? _replica;
    private ReplicaDisk? _disk;

    // These fields are set when the log is open.
    private ReplicaState? _state;
    private ReplicaReads? _reads;
    private OffsetLookup? _offsets;
    private KeyLookup? _keys;
    private ReplicaHealth? _health;

    // These fields are null until the replica first has the role. Afterwards they are kept, without requests.
    private LeaderAppends? _leaderAppends;
    private IsrProposer? _isr;
    private FollowerAppends? _followerAppends;

    public ReplicaActor(ReplicaEnvironment environment)
    {
        _environment = environment;
        _producerMemory = environment.State[StateKind.Producers].Open();
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    public static Props Props(ReplicaEnvironment environment) =>
        Akka.Actor.Props.Create(() => new ReplicaActor(environment)).WithDispatcher(ReplicaDispatchers.Partition);

    /// <summary>Followers in the ISR are never throttled.</summary>
    private bool IsThrottled =>
        _assigned!.Throttle.HasFlag(ReplicaThrottle.Follower) && !_assigned.Image.Isr.Contains(_environment.Broker);

    /// <summary>True if another broker leads, but this replica has not taken its new role yet.</summary>
    private bool IsDeposed => _state is LeaderState && _assigned!.Image.Leader != _environment.Broker;

    protected override void OnReceive(object message)
    {
        try
        {
            _asker = Sender;
            if (MustDefer(message)) _deferred.Enqueue((message, Sender));
            else HandleOrRefuse(message);
            if (_switch is not null) TrySwitchLog();
            if (_stop is not null) TryStop();
            RunEffects();
        }
        catch
        {
            _hasFailed = true;
            throw;
        }
    }

    protected override void PostStop()
    {
        if (_replica is null) return;
        _environment.Replicas.Remove(_replica);
        _state?.EndDelayedRequests(ErrorCode.NotLeaderOrFollower);
        _state = _state?.GoOffline();
        RunEffects();
        _leaderAppends?.RefuseUnflushed(ErrorCode.NotLeaderOrFollower);
        while (_deferred.TryDequeue(out var deferred))
            UndeliveredRequests.Refuse(deferred.Message, ErrorCode.NotLeaderOrFollower, deferred.Sender);
        StopFetching();
        _producerMemory.Dispose();
        _keys?.Close();
        _disk!.Abandon(_hasFailed, () => _leaderAppends?.RefuseStaged(ErrorCode.NotLeaderOrFollower));
    }

    private void HandleOrRefuse(object message)
    {
        try
        {
            Handle(message);
        }
        catch
        {
            UndeliveredRequests.Refuse(message, ErrorCode.UnknownServerError, _asker);
            throw;
        }
        // This call is outside the try block. If it fails, PostStop refuses all staged appends, and this message may be one of them.
        _leaderAppends?.WriteIfFull();
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case AppendRequest append: Append(append); break;
            case Replica.BatchRejected rejected: _refused.Abandoned(rejected.Header); break;
            case LeaderAppends.WriteStaged: _leaderAppends!.Write(); break;
            case TransactionVerifier.Verified verified: _leaderAppends!.Verified(verified); break;
            case ConditionalAppends.Found found: _leaderAppends!.KeysFound(found); break;
            case ReadRequest read: Read(read); break;
            case ReadKeyRequest read: ReadKey(read); break;
            case ReadRequest.DelayFetch delay: Delay(delay); break;
            case ReadRequest.EndFetchDelay delay: _reads?.EndDelay(_state!, delay.Request); break;
            case FetchedPartition fetched: Apply(fetched); break;
            case FlushGroup.Flushed flushed: CompleteFlush(flushed.Flush); break;
            case ReplicaDisk.WorkDone done: CompleteWork(done); break;
            case Expire:
                _nextExpiry = TimeSpan.MaxValue; // The timer has fired, so later deadlines need another timer.
                (_state as LeaderState)?.Expire(_environment.Now);
                break;
            case Replica.Assign assign: Assign(assign); break;
            case Replica.StorageFailed failed: _disk?.TakesOffline(failed.Cause); break;
            case Replica.FreeSpaceChanged: if (_state is not null) ReportStorage(); break;
            case Replica.CorruptionFound damage: Verify(damage.At); break;
            case Replica.RepairStep step: RunRepairStep(step); break;
            case Replica.Unrepairable unrepairable: _health?.SetUnrepairable(unrepairable.Ranges); break;
            case RetryOpen: if (_state is null && _stop is null) Assign(_assigned!); break;
            case Replica.LastProposal last: _inheritedProposal = last.Proposal; break;
            case Replica.Reopen: Context.Parent.Tell(message); break;
            case Replica.FindOffset find: FindOffset(find); break;
            case Replica.FindEpochEnd find:
                _asker.Tell(_offsets?.Find(_state!, find) ?? Replica.EpochEndFound.NotOpen, Self);
                break;
            case Replica.DescribeLog describe:
                _asker.Tell(_offsets?.Describe(_state!, describe) ?? new(ErrorCode.KafkaStorageError), Self);
                break;
            case Replica.DescribeProducers:
                var error = _state?.CheckRead(Epoch.None) ?? ErrorCode.KafkaStorageError;
                _asker.Tell(
                    new Replica.ProducersDescribed(error, error == ErrorCode.None ? _disk!.PartitionLog!.Producers.Describe() : []));
                break;
            case Replica.DeleteRecords delete: DeleteRecords(delete); break;
            case Replica.Maintain maintain: Maintain(maintain); break;
            case Replica.ReplaceSegments replace: ReplaceSegments(replace); break;
            case Replica.SwitchLog switchLog: _switch = (switchLog.Move, _asker); break;
            case Replica.CheckInSync or IsrProposer.Retry or AlterPartitionManager.Decided: HandleIsr(message); break;
            case Replica.EndDelayedRequests: _state?.EndDelayedRequests(ErrorCode.NotLeaderOrFollower); break;
            case Replica.Stop stop: _stop ??= (stop, _asker); break;
            default: Unhandled(message); break;
        }
    }

    /// <summary>While the log is lent, only reads of an open log are handled.</summary>
    private bool MustDefer(object message) =>
        _disk is { IsBusy: true } && message is not ReplicaDisk.WorkDone && !(message is AppendRequest && IsDeposed)
            && (_state is null || _disk.IsMoving
                || message is not (ReadRequest or ReadRequest.DelayFetch or ReadRequest.EndFetchDelay or Expire));

    private void CompleteWork(ReplicaDisk.WorkDone done)
    {
        _disk!.Complete(done);
        while (!_disk.IsBusy && _deferred.TryDequeue(out var next))
        {
            RunEffects();
            _asker = next.Sender;
            HandleOrRefuse(next.Message);
        }
    }

    private void Append(AppendRequest append)
    {
        var error = append.Refusal != ErrorCode.None ? append.Refusal
            : _state is null ? ErrorCode.KafkaStorageError
            // New appends could start one flush after another, and the replica would never stop.
            : _stop is not null || IsDeposed ? ErrorCode.NotLeaderOrFollower
            : _state.CheckAppend(append.Acks) is not ErrorCode.None and var refusal ? refusal
            : _state.CheckEpoch(append.KnownEpoch);
        var isFull = error == ErrorCode.None && _disk!.IsFull;
        if (isFull || (error == ErrorCode.None && _health!.LacksProducerState)) error = ErrorCode.KafkaStorageError;
        if (error == ErrorCode.None)
        {
            _leaderAppends!.Add(append);
            return;
        }
        if (error != ErrorCode.InvalidRequiredAcks) _refused.Add(append.Header, error, _environment.Now);
        append.Refused(error, isFull ? DiskIsFull : append.RefusalMessage);
    }

    private void Read(ReadRequest read)
    {
        if (_state is null)
        {
            read.Refuse(ErrorCode.KafkaStorageError);
            return;
        }
        _reads!.Read(_state, read);
        if (read.IsFollower && _state is LeaderState leader && leader.IsrCount < leader.ReplicaCount) _isr!.Propose();
    }

    private void Delay(ReadRequest.DelayFetch delay)
    {
        if (_state is null) delay.Request.Progress(long.MaxValue);
        else _reads!.Delay(_state, delay.Request, delay.Request.SeenUpTo);
    }

    private void Apply(FetchedPartition fetched)
    {
        if (_state is FollowerState && _stop is null) _followerAppends!.Apply(fetched);
        else fetched.Refuse();
    }

    private void FindOffset(Replica.FindOffset find)
    {
        if (_state is null) _asker.Tell(Replica.OffsetFound.Refused(ErrorCode.KafkaStorageError), Self);
        else _offsets!.Find(_state, find, _asker);
    }

    private void ReadKey(ReadKeyRequest read)
    {
        if (_state is null) _asker.Tell(new ReadKeyResponse(ErrorCode.KafkaStorageError), Self);
        else _keys!.Read(_state, read, _asker);
    }

    private void HandleIsr(object message)
    {
        if (_state is not LeaderState) return;
        if (message is AlterPartitionManager.Decided decided) _isr!.Decided(decided);
        else if (message is IsrProposer.Retry) _isr!.RetryPending();
        else _isr!.Propose();
    }

    private void CompleteFlush(PendingFlush flush)
    {
        if (!_disk!.Flushed(flush)) return;
        _leaderAppends?.Flushed(flush.UpTo);
        _followerAppends?.Flushed(flush.UpTo);
        if (_stop is null) _disk.FlushIfDue(); // The log may have grown meanwhile. A replica that stops flushes it or deletes it.
    }

    /// <summary>Writes the staged appends. If that starts a new segment, it runs in the background, and the message is
    /// deferred.</summary>
    private bool WritesInBackground(object message)
    {
        _leaderAppends?.Write(isUrgent: true);
        if (_disk is not { IsBusy: true }) return false;
        _deferred.Enqueue((message, _asker));
        return true;
    }

    private void TryStop()
    {
        if (_isStopping || _disk is { IsIdle: false }) return;
        _leaderAppends?.Write();
        if (_disk is { IsIdle: false }) return;
        var (how, asker) = _stop!.Value;
        _isStopping = true;
        if (_replica is not null) _environment.Replicas.Remove(_replica);
        if (_state is not null)
        {
            // GoOffline would answer with a storage error, but the log has not failed.
            _state.EndDelayedRequests(ErrorCode.NotLeaderOrFollower);
            _state = _state.GoOffline();
            PublishOffsets(_state); // Closing the log stores the high watermark.
        }
        if (_disk is null || (_state is null && !how.Delete)) Stopped();
        else _disk.Close(how.Delete, Stopped);

        void Stopped()
        {
            asker.Tell(new Replica.Stopped(how.Replica), Self);
            Context.Stop(Self);
        }
    }

    /// <summary>Takes the replica offline after a log failure. Requests get an error, and the controller elects another leader.</summary>
    /// <param name="isDirectory">True if the whole data directory has failed, which was logged once for all its replicas.</param>
    private void GoOffline(Exception why, bool isDirectory)
    {
        if (!isDirectory && _disk!.CanReopenAfter(why)) ReopenLater(why);
        else if (!_isOffline && !isDirectory) Log.Offline(_environment.Log, why, _replica!.Partition);
        SetOffline(true);
        _state = _state?.GoOffline();
        _leaderAppends?.RefuseUnflushed(ErrorCode.KafkaStorageError, why.Message);
        _followerAppends?.DropUnflushed();
        StopFetching();
    }

    private void ReopenLater(Exception cause)
    {
        if (Timers.IsTimerActive(Replica.Reopen.Instance)) return;
        Log.Reopening(_environment.Log, _replica!.Partition, cause.Message);
        Timers.StartSingleTimer(Replica.Reopen.Instance, Replica.Reopen.Instance, ReopenDelay);
    }

    private void SetOffline(bool isOffline)
    {
        _isOffline = _replica!.IsOffline = isOffline;
        ReportStorage();
    }

    /// <summary>A replica on a full disk counts as offline, so that it leaves the ISR and another replica leads. The last replica with
    /// all records stays online, because it can still serve consumers.</summary>
    private void ReportStorage()
    {
        var isOffline = _isOffline || (_disk!.IsFull && !_assigned!.Image.DependsOn(_environment.Broker));
        var isOnlyFull = isOffline && !_isOffline;
        // The controller may have ignored the report of a full disk.
        if (_isReportedOffline == isOffline && !(_isReportedFull && _isOffline)) return;
        _isReportedOffline = isOffline;
        _isReportedFull = isOnlyFull;
        _environment.Offline.Tell(new OfflineReplicas.Changed(_replica!.Id, isOffline, isOnlyFull), Self);
    }

    /// <summary>Runs the state's effects before the next message, which may remove a request that an effect names.</summary>
    private void RunEffects()
    {
        if (_state is not { } state) return;
        while (state.TryTakeEffect(out var effect))
        {
            switch (effect.Kind)
            {
                case ReplicaEffectKind.AnswerProduce: _leaderAppends!.Answer(effect.Request, effect.Error); break;
                case ReplicaEffectKind.AnswerDeletion:
                    _deletions.Take(effect.Request).Tell(new Replica.RecordsDeleted(effect.Error, state.LogStart), Self);
                    break;
                case ReplicaEffectKind.FetchProgress: _reads!.Progress(state, effect.Request, effect.Bytes); break;
                case ReplicaEffectKind.FetchAgain: _reads!.ReadAgain(state, effect.Request); break;
                default: throw new InvalidOperationException($"Unknown effect {effect.Kind}.");
            }
        }
        if (state is LeaderState leader) _reads!.MarkFollowers(leader);
        PublishOffsets(state);
        _producerMemory.Set((long)ProducerStates.ProducerBytes * _disk!.PartitionLog!.Producers.Count);
        _health!.CheckDamage();
        _keys!.CatchUp(isMaintenance: false);
        _replica!.Waiting = (_leaderAppends?.UncommittedCount ?? 0, _reads!.DelayedCount, _deferred.Count);
        _replica.NeedsIsrCheck = state is LeaderState { AreFollowersComplete: false };
        SetExpiry(state.NextDeadline);
    }

    private void PublishOffsets(ReplicaState state)
    {
        _disk!.PartitionLog!.HighWatermark = _replica!.HighWatermark = state.HighWatermark;
        _disk.PartitionLog.Compaction.CleanedByOthers = state.CleanedByOthers;
        _replica.LogStart = state.LogStart;
    }

    /// <summary>Starts the timer only if no earlier timer runs. Most produces are answered long before their deadline, and a timer for each
    /// would cost more than one timer that finds nothing to do.</summary>
    private void SetExpiry(TimeSpan deadline)
    {
        if (deadline >= _nextExpiry) return;
        _nextExpiry = deadline;
        Timers.StartSingleTimer(Expire.Instance, Expire.Instance, TimeSpan.FromTicks(Math.Max((deadline - _environment.Now).Ticks, 0)));
    }

    private sealed record Expire
    {
        public static readonly Expire Instance = new();
    }

    /// <summary>Retries opening the log, because the disk may have been full or not mounted.</summary>
    private sealed record RetryOpen
    {
        public static readonly RetryOpen Instance = new();
    }
}
