using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>Chooses the partitions of records that name none. Called by all threads that send.</summary>
public interface IPartitioner
{
    /// <param name="key">The key's bytes. A key without a value is null, an empty one is a key.</param>
    /// <param name="partitions">The number of partitions of the topic, from 0 on.</param>
    /// <param name="available">Those that have a leader at the moment.</param>
    /// <returns>The partition's number. An exception, or a partition that does not exist, fails only this record.</returns>
    int PartitionOf(string topic, OptionalBytes key, int partitions, ReadOnlySpan<int> available);
}

/// <summary>Records with a key by its hash, as Kafka's Java producer does; the others in turn to the partitions that have a
/// leader.</summary>
/// <remarks>Kafka's class of this name ignores the key, so there the records of a key are not in order.</remarks>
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
