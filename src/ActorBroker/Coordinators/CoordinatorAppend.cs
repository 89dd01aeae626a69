using ActorBroker.Appending;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Replicas;

namespace ActorBroker.Coordinators;

/// <summary>Stores a batch of a coordinator with acks=all. The log refuses it in any later leader epoch, in which another coordinator may
/// have changed the state.</summary>
internal sealed class CoordinatorAppend : AppendRequest
{
    private readonly Action<ErrorCode> _answered;

    /// <param name="answered">Runs on the replica's thread, so it may only send messages.</param>
    public CoordinatorAppend(Leadership leadership, byte[] batch, TimeSpan timeout, Action<ErrorCode> answered)
        : base(AppendOrigin.Coordinator) =>
        (Batch, KnownEpoch, Acks, Timeout, _answered) = (batch, leadership.Epoch, -1, timeout, answered);

    protected override void Answered() =>
        _answered(Error is ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownLeaderEpoch ? ErrorCode.NotLeaderOrFollower : Error);
}
