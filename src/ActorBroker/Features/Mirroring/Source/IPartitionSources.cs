using ActorBroker.Protocol;
using ActorBroker.Repair;

namespace ActorBroker.Mirroring.Source;

/// <summary>What the partitions of one mirror share on a broker to read their source. Thread-safe.</summary>
internal interface IPartitionSources : IDisposable
{
    /// <summary>Opens a new reader, whose first read returns at once. Later reads wait until the source has more.</summary>
    /// <param name="partition">The partition's name in the source.</param>
    /// <param name="topic">The topic's ID in the source.</param>
    ILogSource Open(TopicPartition partition, TopicId topic, CancellationToken cancellation);
}
