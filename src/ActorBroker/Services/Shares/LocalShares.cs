using ActorBroker.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>Sends the requests of members to the share partitions on this broker.</summary>
internal sealed class LocalShares(ServingLease lease)
{
    private volatile IActorRef _partitions = ActorRefs.Nobody;

    /// <summary>The <see cref="SharePartitions"/> actor. The module sets this property when it starts that actor.</summary>
    public IActorRef Partitions
    {
        get => _partitions;
        set => _partitions = value;
    }

    public void Send(ShareRequest request)
    {
        if (lease.IsHeld) _partitions.Tell(request, ActorRefs.NoSender);
        else request.Refuse(ErrorCode.NotLeaderOrFollower);
    }
}
