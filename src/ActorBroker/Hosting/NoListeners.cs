using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Kafka;
using Akka.Actor;

namespace ActorBroker.Hosting;

/// <summary>A node that is only a controller has no clients, not even in its process.</summary>
internal sealed class NoListeners : IKafkaListeners
{
    public ImmutableArray<BrokerEndpoint> Endpoints => [];

    public string LocalAddress => "";

    public IActorRef Gateway => ActorRefs.Nobody;

    public IEnumerable<(string Listener, int Count)> Connections => [];

    public void Open()
    {
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
