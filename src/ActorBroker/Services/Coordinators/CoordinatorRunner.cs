using ActorBroker.Core.Metadata;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>Runs a <see cref="PersistentCoordinator"/> for each partition of an internal topic that this broker leads.</summary>
internal abstract class CoordinatorRunner(BrokerId self, LocalReplicas replicas, LocalCoordinators coordinators, ILogger log)
    : PartitionRunner(self, replicas, log)
{
    protected LocalCoordinators Coordinators => coordinators;

    protected abstract Props CoordinatorOf(Leadership leadership);

    protected sealed override bool Selects(TopicImage topic) => topic.Name == coordinators.Topic;

    protected sealed override IActorRef Begin(RunKey key, Leadership leadership)
    {
        var coordinator = Context.ActorOf(CoordinatorOf(leadership));
        coordinators.Add(key.Partition, coordinator);
        return coordinator;
    }

    protected sealed override void End(IActorRef actor)
    {
        coordinators.Remove(actor);
        base.End(actor);
    }

    protected void TellAll(object message)
    {
        foreach (var coordinator in coordinators.All) coordinator.Tell(message);
    }
}
