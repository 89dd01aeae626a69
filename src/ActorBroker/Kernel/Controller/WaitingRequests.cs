using System.Diagnostics.CodeAnalysis;
using ActorBroker.Core.Controller;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Requests to the controller. The brokers' own requests come first, so that no client can delay an ISR change or a registration.
/// Those of clients follow in the order of a <see cref="FairQueue{T}"/>. One owner; not thread-safe.</summary>
/// <remarks>A <see cref="ControllerClient"/> retries its request at a fixed interval, so a request that has waited longer is dropped: the
/// client has either sent a newer copy or given up. The command must not take effect much later, when it may do harm: a topic that should
/// have been deleted may have been created again.</remarks>
/// <param name="retry">The retry interval of the clients.</param>
/// <param name="maxOfClients">The capacity of the queue for the requests of clients.</param>
internal sealed class WaitingRequests(TimeSpan retry, TimeProvider time, int maxOfClients)
{
    /// <summary>A third of this is enough for one connection to delete all its auto-delete queues at once.</summary>
    public const int MaxAtController = 30_000;

    /// <summary>Nothing drains the queue while there is no controller, and the senders retry anyway.</summary>
    public const int MaxWithoutController = 1000;

    /// <summary>Above this number, the oldest requests of brokers are dropped, and their senders retry them.</summary>
    private const int MaxOfBrokers = 1000;

    private readonly Queue<Waiting> _ofBrokers = new();
    private readonly FairQueue<Waiting> _ofClients = new(maxOfClients);

    public void Add(Request request, IActorRef sender)
    {
        var waiting = new Waiting(request, sender, time.GetTimestamp());
        if (IsOfBroker(request.Command)) _ofBrokers.Enqueue(waiting);
        else _ofClients.Add(new(request.User, request.Connection), waiting);
        if (_ofBrokers.Count > MaxOfBrokers) _ofBrokers.Dequeue();
    }

    /// <param name="accepts">Decides whether the next command may be taken now. Null accepts all commands.</param>
    public bool TryTake([NotNullWhen(true)] out Request? request, out IActorRef sender, Predicate<ControllerCommand>? accepts = null)
    {
        while ((_ofBrokers.TryPeek(out var next) || _ofClients.TryPeek(out next)) && accepts?.Invoke(next.Request.Command) != false)
        {
            (request, sender, var arrived) = _ofBrokers.Count > 0 ? _ofBrokers.Dequeue() : _ofClients.Dequeue();
            if (time.GetElapsedTime(arrived) < retry) return true;
        }

        request = null;
        sender = ActorRefs.Nobody;
        return false;
    }

    /// <summary>A broker has only a few of these commands in flight, so they can't starve the clients.</summary>
    private static bool IsOfBroker(ControllerCommand command) =>
        command is ControllerCommand.RegisterBroker or ControllerCommand.ChangeBroker or ControllerCommand.AlterPartition
            or ControllerCommand.ReportReplicas or ControllerCommand.AllocateProducerIds;

    private readonly record struct Waiting(Request Request, IActorRef Sender, long Arrived);
}
