using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core;

/// <summary>A producer, and how often its id was taken over. Only the newest epoch may write.</summary>
[BrokerStructure]
internal readonly partial record struct ProducerIdentity(long Id, short Epoch)
{
    public static readonly ProducerIdentity None = new(-1, -1);

    /// <summary>Clients get no higher epoch, so the coordinator can always fence them with the next epoch.</summary>
    private const short LastOfClients = short.MaxValue - 1;

    public bool IsExhausted => Epoch >= LastOfClients;

    /// <summary>The same producer in its next epoch.</summary>
    public ProducerIdentity Next() => this with { Epoch = (short)Math.Min(Epoch + 1, short.MaxValue) };
}
