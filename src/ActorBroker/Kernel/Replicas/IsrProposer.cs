using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>Sends the ISR that a leader proposes to the controller, and applies the controller's decision.</summary>
internal sealed class IsrProposer(
    ReplicaEnvironment environment, LocalReplica replica, LeaderState leader, ITimerScheduler timers, IActorRef supervisor)
{
    /// <summary>The delay after a refusal or a missing answer, whose cause takes some time to change.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private TimeSpan _notBefore;

    /// <summary>The replica's actor sends this message to itself, after <see cref="RetryDelay"/>.</summary>
    public sealed record Retry
    {
        public static readonly Retry Instance = new();
    }

    /// <summary>Proposes another ISR if followers lag or have caught up.</summary>
    public void Propose()
    {
        if (environment.Now < _notBefore) return;
        var isSilent = replica.DropsSilentFollowers ? environment.IsSilent : null;
        if (leader.ProposeIsr(environment.Now, environment.MaxLag, environment.IsActive, isSilent) is not { } proposal) return;
        Log.ProposesIsr(environment.Log, replica.Partition, leader.IsrCount, proposal.Isr.Length, leader.HighWatermark, leader.LogEnd);
        supervisor.Tell(new Replica.LastProposal(proposal), replica.Actor);
        Send(proposal);
    }

    public void Decided(AlterPartitionManager.Decided decided)
    {
        var (proposal, result) = decided;
        if (proposal.LeaderEpoch != leader.LeaderEpoch) return;
        if (result?.Now is { } now && leader.Update(now, environment.Now))
        {
            Log.IsrChanged(environment.Log, replica.Partition, string.Join(", ", now.Isr), now.PartitionEpoch);
            WarnIfAlone();
        }
        var error = result?.Error ?? ErrorCode.RequestTimedOut;
        var mustRetry = leader.ProposalAnswered(proposal, error);
        if (error == ErrorCode.None) return;
        Log.IsrRefused(environment.Log, replica.Partition, error);
        _notBefore = environment.Now + RetryDelay;
        if (mustRetry) timers.StartSingleTimer(Retry.Instance, Retry.Instance, RetryDelay);
    }

    /// <summary>Resends the proposal whose outcome is unknown.</summary>
    public void RetryPending()
    {
        if (leader.PendingProposal is { } proposal) Send(proposal);
    }

    /// <summary>Producers with acks=all expect several copies, and get no error while there is only this copy.</summary>
    public void WarnIfAlone()
    {
        if (leader is { IsrCount: 1, ReplicaCount: > 1, HasMinInSync: true })
            Log.AcksAllIsAcksOne(environment.Log, replica.Partition, leader.ReplicaCount);
    }

    private void Send(IsrProposal proposal) =>
        environment.AlterPartition.Tell(
            new AlterPartitionManager.Propose(replica.Id, replica.Partition, proposal, replica.Actor), replica.Actor);
}
