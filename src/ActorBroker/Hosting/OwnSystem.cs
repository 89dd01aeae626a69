using ActorBroker.Modules;
using Akka.Actor;

namespace ActorBroker.Hosting;

/// <summary>The broker's own actor system, which starts and ends with the broker.</summary>
internal sealed class OwnSystem(ActorSystem system) : BrokerSystem(system)
{
    public override Task Stopped => ActorSystem.WhenTerminated;

    public override IActorRef Start(Props props, string name) => ActorSystem.ActorOf(props, name);

    public override void PlanStop(StopSteps steps)
    {
        var shutdown = CoordinatedShutdown.Get(ActorSystem);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "move-leaders", steps.MoveLeaders);
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceUnbind, "close-listeners", steps.CloseListeners);
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceStop, "close-logs", steps.CloseLogs);
        // The voter's journal is in a data directory too, so the voter must have stopped.
        ActorSystem.RegisterOnTermination(steps.Finish);
    }

    public override Task StopAsync(CoordinatedShutdown.Reason reason) => CoordinatedShutdown.Get(ActorSystem).Run(reason);

    public override Task AbandonAsync() => ActorSystem.Terminate();
}
