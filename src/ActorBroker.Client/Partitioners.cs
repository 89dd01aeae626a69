using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>Chooses the partition of each record that does not specify one. All threads that send call it.</summary>
public interface IPartitioner
{
    /// <param name="key">The bytes of the key. They have no value if the key is null, whereas an empty key counts as a key.</param>
    /// <param name="partitions">The number of partitions of the topic, which are numbered from 0.</param>
    /// <param name="available">The partitions that have a leader at the moment.</param>
    /// <returns>The partition's number. An exception, or a partition that does not exist, fails only this record.</returns>
    int PartitionOf(string topic, OptionalBytes key, int partitions, ReadOnlySpan<int> available);
}

/// <summary>Partitions records with a key by its hash, as Kafka's Java producer does. Records without a key go in turn to the partitions
/// that have a leader.</summary>
/// <remarks>Kafka's class of this name ignores the key, so it does not keep the records of a key in order.</remarks>
public sealed class RoundRobinPartitioner : IPartitioner
{
    private readonly ConcurrentDictionary<string, StrongBox<int>> _turns = new();

    public int PartitionOf(string topic, OptionalBytes key, int partitions, ReadOnlySpan<int> available)
    {
        if (key.HasValue) return Murmur2.PartitionOf(key.Span, partitions);
        var turn = (uint)Interlocked.Increment(ref _turns.GetOrAdd(topic, static _ => new(-1)).Value);
        return available.IsEmpty ? (int)(turn % partitions) : available[(int)(turn % available.Length)];
    }
}
