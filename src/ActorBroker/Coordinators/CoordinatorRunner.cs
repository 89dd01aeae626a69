using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>Runs the coordinators of an internal topic. A coordinator outlives its runs, so that no client's request is lost in the mailbox
/// of a stopped actor: it receives a <see cref="Leadership"/> when a run begins, and <see cref="Resign"/> when the run ends.</summary>
internal abstract class CoordinatorRunner : PartitionRunner
{
    protected CoordinatorRunner(BrokerId self, LocalReplicas replicas, LocalCoordinators coordinators, ILogger log)
        : base(self, replicas, log)
    {
        Coordinators = coordinators;
        Receive<LoadAgain>(again => Restart(new(Image.Topic(coordinators.Topic)!.Id, again.Partition)));
    }

    /// <summary>To a coordinator: its run has ended.</summary>
    public sealed record Resign
    {
        public static readonly Resign Instance = new();
    }

    /// <summary>From a coordinator: it has lost its state, and needs a new run.</summary>
    public sealed record LoadAgain(int Partition);

    protected LocalCoordinators Coordinators { get; }

    protected abstract Props CoordinatorOf(int partition);

    /// <summary>A coordinator that fails keeps its mailbox and its address.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.DefaultStrategy;

    protected sealed override bool Selects(TopicImage topic) => topic.Name == Coordinators.Topic;

    protected sealed override IActorRef Begin(RunKey key, Leadership leadership)
    {
        var isNew = !Coordinators.TryFind(key.Partition, out var coordinator);
        coordinator ??= Context.ActorOf(CoordinatorOf(key.Partition), key.Partition.ToString(CultureInfo.InvariantCulture));
        coordinator.Tell(leadership);
        if (isNew) Coordinators.Add(key.Partition, coordinator);
        return coordinator;
    }

    protected sealed override void End(IActorRef actor) => actor.Tell(Resign.Instance);

    protected void TellAll(object message)
    {
        foreach (var coordinator in Coordinators.All) coordinator.Tell(message);
    }
}
