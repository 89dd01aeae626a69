using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Fetching;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>This part opens the log, and takes the role that the metadata assigns.</summary>
internal sealed partial class ReplicaActor
{
    private void Assign(Replica.Assign assign)
    {
        if (WritesInBackground(assign)) return;
        if (_assigned is { } before && assign.Image.Leader == _environment.Broker)
            _environment.Replicas.IsrChanges.Add(before.Image, assign.Image);
        // While a topic has no key index or is mirrored, its leader does not count sequence numbers.
        if (!assign.Rules.HasKeyIndex || assign.Rules.IsMirrored) _leaderAppends?.ForgetKeys();
        _assigned = assign;
        // An earlier actor of this replica may have reported it offline, and a new registration of the broker ends all reports.
        _isReportedOffline = assign.Image.Offline.Contains(_environment.Broker);
        if (_replica is null)
        {
            _replica = new LocalReplica(assign.Partition, assign.Topic, Self, assign.Rules);
            _disk = new ReplicaDisk(_environment, _replica, GoOffline);
            _environment.Replicas.Add(_replica);
        }
        _replica.Rules = assign.Rules;
        _replica.MinInSync = assign.MinInSync.Of(assign.Image);
        if (_state is null) Open(_asker);
        else FlushAndTakeRole(_state, _asker);
    }

    private void Open(IActorRef asker) => _disk!.Open(_assigned!.Log, failure =>
    {
        if (failure is null)
        {
            var log = _disk.PartitionLog!;
            log.Config = _assigned.Log;
            _state = new OfflineState(_environment.Broker, log.LogStartOffset, log.LogEndOffset, log.HighWatermark);
            _reads = new ReplicaReads(_environment, _replica!, _disk);
            _offsets = new OffsetLookup(_environment, _replica!, _disk);
            _keys = new KeyLookup(_environment, _replica!, _disk);
            _health = new ReplicaHealth(_environment, _replica!, _disk, _assigned);
            FlushAndTakeRole(_state, asker);
            return;
        }
        if (!_disk.TakesOffline(failure))
        {
            Log.OpenFailed(_environment.Log, failure, _replica!.Partition, OpenRetryDelay);
            Timers.StartSingleTimer(RetryOpen.Instance, RetryOpen.Instance, OpenRetryDelay);
            SetOffline(true);
        }
        AnswerAssign(asker);
    });

    /// <summary>In a new role the records that wait for a flush count too, so they are flushed first. So are those that a
    /// killed process has left in the page cache: a producer's retry would be acknowledged as their duplicate.</summary>
    private void FlushAndTakeRole(ReplicaState state, IActorRef asker)
    {
        var log = _disk!.PartitionLog!;
        log.Config = _assigned!.Log;
        var hasUnflushed = log.LogEndOffset > state.LogEnd || (state is OfflineState && log.MustFlushBeforeAcknowledging);
        if (log.IsOffline || !hasUnflushed || !state.ChangesRole(_assigned.Image))
        {
            TakeRole(state);
            AnswerAssign(asker);
            return;
        }
        // The disk may have stalled, and clients must not wait for it before they look for the new leader.
        _leaderAppends?.RefuseUnflushed(ErrorCode.NotLeaderOrFollower);
        if (IsDeposed) state.EndDelayedRequests(ErrorCode.NotLeaderOrFollower);
        _disk.Run("flushing", () => log.Flush(_environment.NowMs), failure =>
        {
            if (failure is null) TakeRole(state);
            else _disk.GoOffline(failure);
            AnswerAssign(asker);
        });
    }

    private void AnswerAssign(IActorRef asker)
    {
        ReportStorage();
        asker.Tell(new Replica.Assigned(_replica!.Id), Self);
    }

    /// <summary>Takes the role that the newest metadata assign. The log must be open.</summary>
    private void TakeRole(ReplicaState state)
    {
        var log = _disk!.PartitionLog!;
        var image = _assigned!.Image;
        _reads!.ThrottlesFollowers = _assigned.Throttle.HasFlag(ReplicaThrottle.Leader);
        if (log.IsOffline) return;
        _health!.Assigned(_assigned);
        if (_health.IsIncomplete)
        {
            if (_health.IsLossRecorded) AcknowledgeLoss();
            return;
        }
        _keys!.CatchUp(isMaintenance: true);
        if (!state.ChangesRole(image))
        {
            if (state is LeaderState known)
            {
                known.Update(image, _environment.Now);
                known.SetMinInSync(_assigned.MinInSync);
            }
            else if (state is FollowerState) _followerAppends!.SetThrottled(IsThrottled);
            _health.ReportPosition(state.HighWatermark);
            return;
        }
        _leaderAppends?.RefuseUnflushed(ErrorCode.NotLeaderOrFollower);
        _followerAppends?.DropUnflushed();
        _state = state.ChangeRole(image, log.LogEndOffset, _assigned.MinInSync, _environment.Now, _inheritedProposal);
        RunEffects(); // This answers the delayed produces of the previous leader epoch, while its LeaderAppends is still in the field.
        if (_state is LeaderState leader) Lead(leader);
        else Follow((FollowerState)_state);
        if (_state is not OfflineState) SetOffline(false);
        _health.ReportPosition(_state.HighWatermark);
    }

    private void AcknowledgeLoss() => _disk!.Run("recording the loss of records", () =>
    {
        _disk.PartitionLog!.AcknowledgeLostTail();
        _environment.Logs.AcknowledgeLoss(_replica!.Partition, _replica.Topic);
    }, failure =>
    {
        if (failure is not null)
        {
            _disk.GoOffline(failure);
            return;
        }
        _health!.Acknowledge();
        TakeRole(_state!);
    });

    private void Lead(LeaderState leader)
    {
        StopFetching();
        _leaderAppends = new LeaderAppends(
            _environment, Self, leader, _disk!, _refused, new ConditionalAppends(_replica!, _disk!, _keys!), _producerMemory)
        {
            LossEpoch = _assigned!.Image.LossEpoch,
        };
        _isr = new IsrProposer(_environment, _replica!, leader, Timers, Context.Parent);
        if (_disk!.PartitionLog!.Epochs.Latest < leader.LeaderEpoch) _disk.PartitionLog.BeginEpoch(leader.LeaderEpoch);
        _replica!.Led = new(leader.LeaderEpoch, leader.EpochStart, _environment.Now);
        _environment.Replicas.RoleChanges.AddLeader(_replica.Partition);
        Log.Leads(
            _environment.Log, _replica.Partition, leader.LeaderEpoch, leader.LogStart, leader.LogEnd, leader.HighWatermark);
        if (_disk.PartitionLog is { Config.IsMirrored: false, FirstOpenTransaction: var first } && _leaderAppends.IsInDoubt(first))
            Log.TransactionInDoubt(_environment.Log, _replica.Partition, first);
        _isr.WarnIfAlone();
        _isr.RetryPending();
    }

    private void Follow(FollowerState follower)
    {
        _followerAppends = new FollowerAppends(_environment, _replica!, follower, _disk!, _health!);
        _followerAppends.Start(IsThrottled);
    }

    private void StopFetching() => _environment.Fetchers.Tell(new ReplicaFetchers.Unfollow(_replica!.Id), Self);
}
