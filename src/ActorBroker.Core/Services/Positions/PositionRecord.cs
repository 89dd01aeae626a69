using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Positions;

/// <summary>A record of <c>__share_group_state</c>, the compacted topic that stores all positions.</summary>
internal abstract record PositionRecord(PositionKey Key)
{
    /// <summary>The complete position. It supersedes all earlier records of its key.</summary>
    public sealed record Snapshot(PositionKey Key, StoredPosition Stored, LastUpdate Last) : PositionRecord(Key)
    {
        /// <summary>The number of partitions that the topic had when a share group got this position, or 0 if it is not known.</summary>
        public int KnownPartitions { get; init; }
    }

    /// <param name="Slot">Counts the deltas since the last snapshot. It is part of the record's key, so compaction keeps all deltas after
    /// that snapshot, and later deltas replace those before it.</param>
    public sealed record Delta(PositionKey Key, int Slot, PositionUpdate Update) : PositionRecord(Key);

    /// <summary>The tombstone of a snapshot, which deletes the position.</summary>
    public sealed record Deleted(PositionKey Key) : PositionRecord(Key);

    /// <summary>The tombstone of a delta. It is written only together with <see cref="Deleted"/>.</summary>
    public sealed record SlotDeleted(PositionKey Key, int Slot) : PositionRecord(Key);
}

/// <summary>Reads and writes <see cref="PositionRecord"/>s. A share group's snapshot has the key of Kafka's ShareSnapshotKey. All other
/// type and version numbers are far above Kafka's.</summary>
internal static class PositionRecordCodec
{
    private const short ShareSnapshotKey = 0;
    private const short SnapshotKey = 1000;
    private const short DeltaKey = 1001;

    /// <summary>The value version of a position without a last update.</summary>
    private const short PlainVersion = 1000;

    private const short SequencedVersion = 1001;

    /// <summary>Adds the lagging targets. Only a position that has some uses this version.</summary>
    private const short LaggingVersion = 1002;

    private const uint KnownPartitionsTag = 0;

    /// <returns>The record's key, and its value or null for a tombstone.</returns>
    public static (byte[] Key, byte[]? Value) Write(PositionRecord record) => record switch
    {
        PositionRecord.Snapshot snapshot => (KeyOf(record.Key, slot: null), ValueOf(snapshot)),
        PositionRecord.Delta delta => (KeyOf(record.Key, delta.Slot), ValueOf(delta.Update)),
        PositionRecord.SlotDeleted deleted => (KeyOf(record.Key, deleted.Slot), null),
        _ => (KeyOf(record.Key, slot: null), null),
    };

    /// <returns>Null for an unknown type of key.</returns>
    /// <exception cref="WireException">The record is malformed.</exception>
    public static PositionRecord? Read(ReadOnlySpan<byte> keyBytes, ReadOnlySpan<byte> valueBytes, bool hasValue)
    {
        var wire = new WireReader(keyBytes);
        var type = wire.Int16();
        if (type is not (ShareSnapshotKey or SnapshotKey or DeltaKey)) return null;
        var kind = type is ShareSnapshotKey ? OwnerKind.ShareGroup : (OwnerKind)wire.Int8();
        var key = new PositionKey(kind, wire.String(flexible: false), wire.TopicId(), wire.Int32());
        if (type is not DeltaKey) return hasValue ? ReadSnapshot(key, valueBytes) : new PositionRecord.Deleted(key);
        var slot = wire.Int32();
        return hasValue ? new PositionRecord.Delta(key, slot, ReadUpdate(valueBytes)) : new PositionRecord.SlotDeleted(key, slot);
    }

    private static byte[] KeyOf(PositionKey key, int? slot) => WireWriter.ToBytes(wire =>
    {
        var type = slot is not null ? DeltaKey : key.Kind is OwnerKind.ShareGroup ? ShareSnapshotKey : SnapshotKey;
        wire.Int16(type);
        if (type is not ShareSnapshotKey) wire.Int8((sbyte)key.Kind);
        wire.String(key.Owner, flexible: false);
        wire.TopicId(key.Topic);
        wire.Int32(key.Partition);
        if (slot is { } number) wire.Int32(number);
    });

    private static byte[] ValueOf(PositionRecord.Snapshot snapshot) => WireWriter.ToBytes(wire =>
    {
        var isPlain = snapshot.Last == LastUpdate.None;
        wire.Int16(isPlain ? PlainVersion : VersionOf(snapshot.Last.Lagging));
        snapshot.Stored.Write(wire);
        if (!isPlain) snapshot.Last.Write(wire);
        WriteLagging(wire, snapshot.Last.Lagging);
        wire.TagCount(snapshot.KnownPartitions > 0 ? 1 : 0);
        if (snapshot.KnownPartitions == 0) return;
        var tag = wire.BeginTag(KnownPartitionsTag); // Earlier releases skip tagged fields.
        wire.Int32(snapshot.KnownPartitions);
        wire.EndTag(tag);
    });

    private static byte[] ValueOf(PositionUpdate update) => WireWriter.ToBytes(wire =>
    {
        wire.Int16(VersionOf(update.Delta.Lagging));
        update.Write(wire);
        WriteLagging(wire, update.Delta.Lagging);
        wire.NoTags();
    });

    private static short VersionOf(LaggingTarget[]? lagging) => lagging is null ? SequencedVersion : LaggingVersion;

    private static void WriteLagging(WireWriter wire, LaggingTarget[]? lagging)
    {
        if (lagging is not null) new LaggingTargets(lagging).Write(wire);
    }

    private static PositionRecord.Snapshot ReadSnapshot(PositionKey key, ReadOnlySpan<byte> bytes)
    {
        var wire = new WireReader(bytes);
        var version = wire.Int16();
        if (version is not (PlainVersion or SequencedVersion or LaggingVersion))
            throw new WireException($"Unknown position format version {version}.");
        var stored = StoredPosition.Read(ref wire);
        var last = version is PlainVersion ? LastUpdate.None : LastUpdate.Read(ref wire);
        if (version is LaggingVersion) last = last with { Lagging = LaggingTargets.Read(ref wire).All };
        var knownPartitions = 0;
        var tags = wire.Tags();
        while (wire.Next(ref tags))
            if (tags.Number == KnownPartitionsTag) knownPartitions = wire.Int32();
        return new(key, stored, last) { KnownPartitions = knownPartitions };
    }

    private static PositionUpdate ReadUpdate(ReadOnlySpan<byte> bytes)
    {
        var wire = new WireReader(bytes);
        var version = wire.Int16();
        if (version is not (SequencedVersion or LaggingVersion))
            throw new WireException($"Unknown position delta format version {version}.");
        var update = PositionUpdate.Read(ref wire);
        if (version is LaggingVersion) update = update with { Delta = update.Delta with { Lagging = LaggingTargets.Read(ref wire).All } };
        return wire.SkipTagsAfter(update);
    }
}

/// <summary>The end of a record whose position has lagging targets.</summary>
[BrokerStructure]
internal sealed partial record LaggingTargets(LaggingTarget[] All);
