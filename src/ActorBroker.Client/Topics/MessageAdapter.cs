using Akka.Actor;

namespace ActorBroker.Client;

/// <summary>Another address of an actor. The actor gets each message to this address together with the object to which it belongs, because
/// messages such as <c>Confirmed</c> have neither an id nor a sender. An address costs one object, and can be used only in this
/// process.</summary>
/// <param name="owner">Receives each message as <see cref="Adapted"/>.</param>
/// <param name="about">The object to which the messages belong.</param>
internal sealed class MessageAdapter(IActorRef owner, object about) : MinimalActorRef
{
    public override ActorPath Path => owner.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)owner).Provider;

    /// <summary>Creates an address for one answer, for a message that Akka serializes if <c>akka.actor.serialize-messages</c> is on. Only
    /// the address of a real actor survives serialization, so a child of the owner then replaces the adapter.</summary>
    /// <param name="limit">The time after which an answer may be lost.</param>
    public static IActorRef ForAnswer(IActorContext owner, object about, TimeSpan limit)
    {
        var adapter = new MessageAdapter(owner.Self, about);
        return owner.System.Settings.SerializeAllMessages ? owner.ActorOf(Props.Create<StandIn>(adapter, limit)) : adapter;
    }

    protected override void TellInternal(object message, IActorRef sender) => owner.Tell(new Adapted(about, message), sender);

    private sealed class StandIn(IActorRef adapter, TimeSpan limit) : UntypedActor
    {
        protected override void PreStart() => SetReceiveTimeout(limit);

        protected override void OnReceive(object message)
        {
            if (message is not Akka.Actor.ReceiveTimeout) adapter.Forward(message);
            Context.Stop(Self);
        }
    }
}

/// <param name="About">The object of the <see cref="MessageAdapter"/> that received the message.</param>
internal sealed record Adapted(object About, object Message) : INoSerializationVerificationNeeded;
