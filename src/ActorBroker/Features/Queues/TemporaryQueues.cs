using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Diagnostics;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary><c>/user/broker/temporary-queues</c>: runs a <see cref="QueueActor"/> for each queue in this broker's memory.</summary>
internal sealed class TemporaryQueues : ReceiveActor
{
    private readonly LocalQueues _queues;
    private readonly RepeatedEvent _refusals;
    private readonly Dictionary<TopicId, IActorRef> _running = [];

    /// <summary>The routes whose local temporary queues are in <see cref="_running"/>.</summary>
    private RouteTable _known = RouteTable.Empty;

    public static Props Props(LocalQueues queues) => Akka.Actor.Props.Create(() => new TemporaryQueues(queues));

    public TemporaryQueues(LocalQueues queues)
    {
        _queues = queues;
        _refusals = new(queues.Parts.Environment.ClientTime);
        Receive<MetadataImage>(_ => Update());
        Receive<QueueEnvelope>(envelope =>
        {
            Update();
            if (_running.TryGetValue(envelope.To.Id, out var actor)) actor.Tell(envelope);
            else queues.Refuse(envelope);
        });
    }

    /// <summary>Uses the newest image, so one pass serves all changes that have arrived during the last pass.</summary>
    private void Update()
    {
        var routes = _queues.Image.Routes;
        var before = _known;
        if (ReferenceEquals(routes, before)) return;
        _known = routes;
        foreach (var name in routes.QueuesChangedSince(before))
        {
            var queue = routes.Queues.GetValueOrDefault(name);
            if (before.Queues.GetValueOrDefault(name) is { } old && old.Id != queue?.Id && _running.Remove(old.Id, out var actor))
            {
                _queues.Removed(old.Id);
                Context.Stop(actor);
            }

            if (queue is null || queue.Home != _queues.Self) continue;
            if (_running.TryGetValue(queue.Id, out var running)) running.Tell(new QueueActor.PolicyChanged());
            else _running.Add(queue.Id, Start(queue));
        }
    }

    private IActorRef Start(QueueImage queue) => Context.ActorOf(QueueActor.Props(
        queue, _queues, (backlog, _) => new MemoryStorage(backlog, _queues.Memory.Open(queue.User), () =>
        {
            if (_refusals.Occurred(out var count)) Log.NoMemory(_queues.Log, queue.DisplayName(), count);
        })));
}
