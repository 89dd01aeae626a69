using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Coordinators;

/// <summary>Akka's mailbox for actors with a stash, except that several threads may empty it: see
/// <see cref="Replicas.PartitionDispatcher.Dispatch"/>.</summary>
internal sealed class StashMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<StashMailbox.Queue>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Queue();

    internal sealed class Queue : UnboundedDequeMessageQueue, IMessageQueue
    {
        void IMessageQueue.CleanUp(IActorRef owner, IMessageQueue deadletters)
        {
            lock (MessageQueue) CleanUp(owner, deadletters);
        }
    }
}
