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
    private readonly Dictionary<TopicId, (QueueImage Queue, IActorRef Actor)> _running = [];
    private object? _known;

    public static Props Props(LocalQueues queues) => Akka.Actor.Props.Create(() => new TemporaryQueues(queues));

    public TemporaryQueues(LocalQueues queues)
    {
        (_queues, _refusals) = (queues, new(queues.Parts.Environment.ClientTime));
        Receive<MetadataImage>(_ => Update());
        Receive<Letter>(letter =>
        {
            Update();
            if (_running.TryGetValue(letter.To.Id, out var run)) run.Actor.Tell(letter);
            else queues.Refuse(letter);
        });
    }

    /// <summary>Uses the newest image, so one pass serves all changes that have arrived during the last pass.</summary>
    private void Update()
    {
        var image = _queues.Image;
        if (ReferenceEquals(image.Queues, _known)) return;
        _known = image.Queues;
        var own = 0;
        foreach (var (_, queue) in image.Queues)
        {
            if (queue.Home != _queues.Self) continue;
            own++;
            if (!_running.ContainsKey(queue.Id)) _running.Add(queue.Id, (queue, Start(queue)));
        }

        foreach (var (id, (queue, actor)) in _running)
        {
            if (_running.Count == own) break;
            if (image.Queue(queue.Name)?.Id == id) continue;
            _running.Remove(id);
            _queues.Removed(id);
            Context.Stop(actor);
        }
    }

    private IActorRef Start(QueueImage queue) => Context.ActorOf(QueueActor.Props(
        queue, _queues, (backlog, _) => new MemoryStorage(backlog, _queues.Memory.Open(queue.User), () =>
        {
            if (_refusals.Occurred(out var count)) Log.NoMemory(_queues.Log, queue.Name, count);
        })));
}
