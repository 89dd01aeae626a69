using Akka.Actor;

namespace ActorBroker.Tests.Actors.Controller;

/// <summary>An actor on another node.</summary>
/// <param name="receiver">Gets its messages; null: they are lost.</param>
internal sealed class Elsewhere(Address node, ActorSystem system, IActorRef? receiver) : MinimalActorRef
{
    private static long _count;

    public override ActorPath Path { get; } = (new RootActorPath(node) / "user" / "actor").WithUid(Interlocked.Increment(ref _count));

    public override IActorRefProvider Provider => ((ExtendedActorSystem)system).Provider;

    protected override void TellInternal(object message, IActorRef sender) => receiver?.Tell(message, sender);
}
