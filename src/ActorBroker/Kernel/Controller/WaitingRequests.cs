using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Requests to the controller, in the order of their arrival. One owner; not thread-safe.</summary>
/// <remarks>A <see cref="ControllerClient"/> retries its request at a fixed interval, so a request that has waited longer is dropped: the
/// client has either sent a newer copy or given up. The command must not take effect much later, when it may do harm: a topic that should
/// have been deleted may have been created again.</remarks>
/// <param name="retry">The retry interval of the clients.</param>
internal sealed class WaitingRequests(TimeSpan retry, TimeProvider time)
{
    /// <summary>Above this number, the oldest requests are dropped, and their clients retry them.</summary>
    private const int Max = 1000;

    private readonly Queue<(Request Request, IActorRef Sender, long Arrived)> _requests = new();

    public void Add(Request request, IActorRef sender)
    {
        _requests.Enqueue((request, sender, time.GetTimestamp()));
        if (_requests.Count > Max) _requests.Dequeue();
    }

    public bool TryTake([NotNullWhen(true)] out Request? request, out IActorRef sender)
    {
        while (_requests.TryDequeue(out var next))
        {
            (request, sender, var arrived) = next;
            if (time.GetElapsedTime(arrived) < retry) return true;
        }
        (request, sender) = (null, ActorRefs.Nobody);
        return false;
    }
}
