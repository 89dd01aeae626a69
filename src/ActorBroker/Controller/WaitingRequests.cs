using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Requests to the controller, in the order of their arrival. One owner; not thread-safe.</summary>
/// <remarks>A <see cref="ControllerClient"/> repeats its request in this interval. So an older copy is dropped: either the client has sent
/// a newer one, or it has given up. Its command must not take effect much later, when it may do harm: a topic that should have been deleted
/// may have been created again.</remarks>
/// <param name="retry">The interval.</param>
internal sealed class WaitingRequests(TimeSpan retry, TimeProvider time)
{
    /// <summary>The oldest ones above this number are dropped, and repeated by their clients.</summary>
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
