using ActorBroker.Core.Shares;
using ActorBroker.Leading;
using Akka.Actor;
using static ActorBroker.Shares.ShareMessages;

namespace ActorBroker.Shares;

/// <summary>Carries out the effects by which a <see cref="ShareLeader"/> reads and writes its state. The owner gets the answers.</summary>
/// <param name="retryAfter">Replaces the timer after which the owner calls <see cref="ShareLeader.Retry"/>. Null cancels it.</param>
internal sealed class ShareStore(
    ShareKey key, Leadership leadership, SharesEnvironment environment, IActorRef coordinators, IActorRef owner,
    Action<TimeSpan?> retryAfter)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    public void Run(ShareEffect effect)
    {
        switch (effect)
        {
            case ShareEffect.ReadState:
                coordinators.Tell(new ReadState(key, leadership.Epoch), owner);
                retryAfter(environment.WriteTimeout);
                break;
            case ShareEffect.WriteState(var id, var state, var isNew):
                coordinators.Tell(new WriteState(key, id, state, isNew), owner);
                if (!isNew) retryAfter(2 * environment.WriteTimeout); // The timer of the read still covers the write of a start.
                break;
            case ShareEffect.RetryLater: retryAfter(RetryDelay); break;
            case ShareEffect.CancelRetry: retryAfter(null); break;
            case ShareEffect.WriteFailed(var error): Log.WriteFailed(environment.Log, leadership.Log.Partition, key.Group, error); break;
            default: throw new ArgumentOutOfRangeException(nameof(effect), effect, "The owner must carry out this effect.");
        }
    }
}
