using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Shares;

/// <summary>One topic partition in one share group.</summary>
internal readonly record struct ShareKey(string Group, TopicId Topic, int Partition);

/// <summary>The last record of <c>__share_group_state</c> about a share partition.</summary>
/// <param name="Epoch">The state epoch, which grows when an administrator replaces the state. A leader with an older epoch can't write any
/// more.</param>
/// <param name="LeaderEpoch">The leader epoch of the topic's partition when its leader wrote the state. An earlier leader can't write any
/// more.</param>
[BrokerStructure]
internal sealed partial record StoredShare(int Epoch, Epoch LeaderEpoch, ShareState State)
{
    /// <summary>The time at which the coordinator stored the state, in milliseconds since 1970. It is the timestamp of the log's
    /// record.</summary>
    [NotSent] public long StoredMs { get; init; }

    /// <summary>Returns the state at a later time. Its back-offs continue while no leader has the partition, and do not grow if the clock
    /// jumps back.</summary>
    public StoredShare At(long nowMs)
    {
        var passed = TimeSpan.FromMilliseconds(Math.Max(0, nowMs - StoredMs));
        return this with
        {
            StoredMs = nowMs,
            State = State with
            {
                Ranges = [.. State.Ranges.Select(
                    range => range with { RetryAfter = range.RetryAfter > passed ? range.RetryAfter - passed : TimeSpan.Zero })],
            },
        };
    }
}

/// <summary>Reads and writes the records of <c>__share_group_state</c>. The keys are Kafka's ShareSnapshotKey. The values have a version of
/// our own, because Kafka has no back-off.</summary>
internal static class ShareStateCodec
{
    private const short SnapshotKey = 0;

    /// <summary>The version of our values, which is far above Kafka's versions.</summary>
    private const short Version = 1000;

    public static byte[] WriteKey(ShareKey key) => WireWriter.ToBytes(wire =>
    {
        wire.Int16(SnapshotKey);
        wire.String(key.Group, flexible: false);
        wire.TopicId(key.Topic);
        wire.Int32(key.Partition);
    });

    /// <returns>Null for another type of key.</returns>
    /// <exception cref="WireException">The key is malformed.</exception>
    public static ShareKey? ReadKey(ReadOnlySpan<byte> bytes)
    {
        var wire = new WireReader(bytes);
        return wire.Int16() == SnapshotKey ? new(wire.String(flexible: false), wire.TopicId(), wire.Int32()) : null;
    }

    public static byte[] WriteValue(StoredShare stored) => WireWriter.ToBytes(wire =>
    {
        wire.Int16(Version);
        stored.Write(wire);
        wire.NoTags();
    });

    /// <exception cref="WireException">The value is malformed.</exception>
    public static StoredShare ReadValue(ReadOnlySpan<byte> bytes)
    {
        var wire = new WireReader(bytes);
        if (wire.Int16() is not Version and var version)
            throw new WireException($"Unknown version {version} of the state of a share group.");
        return wire.SkipTagsAfter(StoredShare.Read(ref wire));
    }
}
