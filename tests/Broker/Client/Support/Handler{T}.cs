using Akka.Actor;

namespace ActorBroker.Tests.Broker.Client.Support;

/// <summary>An actor that handles one type of message.</summary>
internal sealed class Handler<T> : ReceiveActor
{
    public Handler(Action<T> handle) => Receive(handle);

    public static Props Props(Action<T> handle) => Akka.Actor.Props.Create(() => new Handler<T>(handle));
}
