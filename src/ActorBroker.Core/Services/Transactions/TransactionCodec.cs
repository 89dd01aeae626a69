using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Transactions;

/// <summary>
/// Reads and writes the records of <c>__transaction_state</c> in Kafka's format: TransactionLogKey, and TransactionLogValue of versions 0
/// and 1. A record without a value is a tombstone.
/// </summary>
internal static class TransactionCodec
{
    private const short KeyVersion = 0;
    private const short ValueVersion = 1;

    public static byte[] WriteKey(string transactionalId) => WireWriter.ToBytes(wire =>
    {
        wire.Int16(KeyVersion);
        wire.String(transactionalId, flexible: false);
    });

    /// <returns>Null for a key of another type, which Kafka may add later.</returns>
    public static string? ReadKey(ReadOnlySpan<byte> key)
    {
        var wire = new WireReader(key);
        return wire.Int16() == KeyVersion ? wire.String(flexible: false) : null;
    }

    public static byte[] WriteValue(TransactionState state) => WireWriter.ToBytes(wire =>
    {
        wire.Int16(ValueVersion);
        state.Write(wire, ValueVersion);
    });

    /// <exception cref="WireException">The value is malformed, or has a newer version.</exception>
    public static TransactionState ReadValue(ReadOnlySpan<byte> value)
    {
        var wire = new WireReader(value);
        return TransactionState.Read(ref wire, wire.FormatVersion(ValueVersion, "a transaction's state"));
    }

    /// <summary>The record has the partitions of a transaction by topic.</summary>
    internal static ImmutableHashSet<TopicPartition> ReadPartitions(ref WireReader wire, bool flexible)
    {
        var partitions = ImmutableHashSet.CreateBuilder<TopicPartition>();
        for (var left = wire.NullableArrayLength(flexible); left > 0; left--)
        {
            var topic = wire.String(flexible);
            foreach (var partition in wire.Int32Array(flexible)) partitions.Add(new(topic, partition));
            if (flexible) wire.SkipTags();
        }

        return partitions.ToImmutable();
    }

    internal static void Write(WireWriter wire, ImmutableHashSet<TopicPartition> partitions, bool flexible)
    {
        var topics = partitions.GroupBy(partition => partition.Topic).OrderBy(topic => topic.Key, StringComparer.Ordinal).ToList();
        wire.ArrayLength(topics.Count, flexible);
        foreach (var topic in topics)
        {
            wire.String(topic.Key, flexible);
            wire.Int32Array([.. topic.Select(partition => partition.Partition).Order()], flexible);
            if (flexible) wire.NoTags();
        }
    }
}
