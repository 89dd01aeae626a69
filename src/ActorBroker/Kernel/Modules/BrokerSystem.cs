using Akka;
using Akka.Actor;

namespace ActorBroker.Modules;

/// <summary>The actor system in which a broker runs. Starts the broker's actors, and stops the broker.</summary>
internal abstract class BrokerSystem(ActorSystem system)
{
    public ActorSystem ActorSystem { get; } = system;

    /// <summary>Ends when the broker has stopped.</summary>
    public abstract Task Stopped { get; }

    public abstract IActorRef Start(Props props, string name);

    /// <summary>Registers the steps of the stop. It is called once, when all actors have started.</summary>
    public abstract void PlanStop(StopSteps steps);

    /// <summary>Stops the broker, and returns when it has stopped.</summary>
    public abstract Task StopAsync(CoordinatedShutdown.Reason reason);

    /// <summary>Stops the actors of a broker whose start failed before <see cref="PlanStop"/>.</summary>
    public abstract Task AbandonAsync();
}

/// <summary>The steps in which a broker stops, in this order.</summary>
/// <param name="Finish">Is called when all actors have stopped.</param>
internal sealed record StopSteps(
    Func<Task<Done>> MoveLeaders, Func<Task<Done>> CloseListeners, Func<Task<Done>> CloseLogs, Action Finish);
