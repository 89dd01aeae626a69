using ActorBroker.Core.Metadata;
using ActorBroker.Leading;
using ActorBroker.Shares;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary><c>/user/broker/durable-queues</c>: runs a <see cref="QueueActor"/> for each queue whose topic this broker leads. It also runs
/// without consumers, because messages and queues expire.</summary>
internal sealed class DurableQueues : PartitionRunner
{
    private readonly LocalQueues _queues;
    private readonly SharesEnvironment _shares;

    public static Props Props(LocalQueues queues, SharesEnvironment shares) =>
        Akka.Actor.Props.Create(() => new DurableQueues(queues, shares));

    public DurableQueues(LocalQueues queues, SharesEnvironment shares)
        : base(queues.Self, shares.Replicas, queues.Log)
    {
        (_queues, _shares) = (queues, shares);
        Receive<Letter>(letter =>
        {
            if (ActorOf(new(letter.To.Id, 0)) is { } actor) actor.Tell(letter);
            else queues.Refuse(letter);
        });
    }

    protected override bool Selects(TopicImage topic) => Image.Queue(topic.Name)?.Id == topic.Id;

    protected override IActorRef Begin(RunKey key, Leadership leadership)
    {
        var queue = Image.Queue(leadership.Log.Partition.Topic)!;
        return Context.ActorOf(
            QueueActor.Props(queue, _queues, (backlog, self) => new LogStorage(queue, backlog, leadership, _queues, _shares, self)));
    }
}
