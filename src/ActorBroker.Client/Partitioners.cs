using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>Chooses a partition for each record that does not specify one. Implementations must be thread-safe.</summary>
public interface IPartitioner
{
    /// <param name="key">The serialized key, which has no value if the key is null. An empty key still counts as a key.</param>
    /// <param name="partitions">The number of partitions in the topic. Partitions are numbered from 0.</param>
    /// <param name="available">The partitions that currently have a leader.</param>
    /// <returns>The partition number. If the method throws or the partition does not exist, only this record fails.</returns>
    int PartitionOf(string topic, OptionalBytes key, int partitions, ReadOnlySpan<int> available);
}

/// <summary>
/// Partitions keyed records by key hash, like Kafka's Java producer. Records without a key are distributed round-robin across the
/// partitions that have a leader.
/// </summary>
/// <remarks>Kafka's class of the same name ignores the key, so it does not preserve per-key ordering.</remarks>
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
