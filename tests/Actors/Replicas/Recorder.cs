using System.Threading.Channels;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>Writes every message that it receives to a channel.</summary>
internal sealed class Recorder(ChannelWriter<object> messages) : UntypedActor
{
    protected override void OnReceive(object message) => messages.TryWrite(message);
}
