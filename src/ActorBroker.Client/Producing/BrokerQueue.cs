using ActorBroker.Protocol;

namespace ActorBroker.Client.Producing;

/// <summary>The partitions that a broker leads and that have something to send.</summary>
internal sealed class BrokerQueue(BrokerId broker)
{
    public BrokerId Broker { get; } = broker;

    /// <summary>Partitions with a batch that gets no more records. An entry may be outdated.</summary>
    public Queue<PartitionQueue> Whole { get; } = new();

    /// <summary>Partitions whose open batch is sent when the broker has nothing else to do. An entry may be outdated.</summary>
    public Queue<PartitionQueue> Partial { get; } = new();

    /// <summary>The number of requests without an answer.</summary>
    public int InFlight { get; set; }

    /// <summary>Whether a thread is sending requests to this broker. Only one thread may do so, to keep the order.</summary>
    public bool IsSending { get; set; }
}
