using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Quotas;
using ActorBroker.Leading;
using ActorBroker.Positions;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary><c>/user/broker/durable-queues</c>: runs a <see cref="QueueActor"/> for each queue whose topic this broker leads. It also runs
/// without consumers, because messages and queues expire.</summary>
internal sealed class DurableQueues : PartitionRunner
{
    private readonly LocalQueues _queues;
    private readonly PositionStore _positions;

    public static Props Props(LocalQueues queues, PositionStore positions) =>
        Akka.Actor.Props.Create(() => new DurableQueues(queues, positions));

    public DurableQueues(LocalQueues queues, PositionStore positions)
        : base(queues.Self, queues.Parts.Replicas, queues.Log)
    {
        _queues = queues;
        _positions = positions;
        Receive<QueueEnvelope>(envelope =>
        {
            if (ActorOf(new(envelope.To.Id, 0)) is { } actor) actor.Tell(envelope);
            else queues.Refuse(envelope);
        });
    }

    protected override bool Selects(TopicImage topic) => Image.Queue(topic.Name)?.Id == topic.Id && Image.MirrorOf(topic.Name) is null;

    protected override void Updated(MetadataImage before, ImmutableArray<TopicChange> changes)
    {
        foreach (var name in Image.Routes.QueuesChangedSince(before.Routes))
            if (Image.Queue(name) is { } queue && before.Queue(name) is not null)
                ActorOf(new(queue.Id, 0))?.Tell(new QueueActor.PolicyChanged());
    }

    protected override IActorRef Begin(RunKey key, Leadership leadership)
    {
        var queue = Image.Queue(leadership.Log.Partition.Topic)!;
        var readAhead = _queues.Parts.Memory[MemoryUse.ReadAhead];
        return Context.ActorOf(QueueActor.Props(
            queue, _queues, (backlog, self) => new LogStorage(queue, backlog, leadership, _positions, readAhead, self, _queues.Log)));
    }
}
