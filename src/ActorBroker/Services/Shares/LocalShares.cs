using ActorBroker.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>Sends requests of clients to the actors of share groups on this broker. <see cref="SharesModule"/> sets the actors when
/// it starts them.</summary>
internal sealed class LocalShares(ServingLease lease)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    private volatile IActorRef _partitions = ActorRefs.Nobody;
    private volatile IActorRef _coordinators = ActorRefs.Nobody;

    /// <summary>The <see cref="SharePartitions"/> actor.</summary>
    public IActorRef Partitions
    {
        get => _partitions;
        set => _partitions = value;
    }

    /// <summary>The <see cref="ShareCoordinators"/> actor.</summary>
    public IActorRef Coordinators
    {
        get => _coordinators;
        set => _coordinators = value;
    }

    /// <summary>Asks the coordinator of a group, for administrators.</summary>
    /// <param name="failed">Makes the answer if the coordinator does not answer in time.</param>
    public async Task<T> AskAsync<T>(ShareMessages.IForGroup question, Func<ErrorCode, T> failed)
    {
        try
        {
            return await _coordinators.Ask<T>(question, LongestWait).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return failed(ErrorCode.CoordinatorNotAvailable);
        }
    }

    public void Send(ShareRequest request)
    {
        if (lease.IsHeld) _partitions.Tell(request, ActorRefs.NoSender);
        else request.Refuse(ErrorCode.NotLeaderOrFollower);
    }
}
