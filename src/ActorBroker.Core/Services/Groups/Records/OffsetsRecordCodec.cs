using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.WireWriter;

namespace ActorBroker.Core.Groups.Records;

/// <summary>
/// Reads and writes the records of <c>__consumer_offsets</c> in Kafka's format. A key starts with the type of the record, a value with its
/// version. A record without a value is a tombstone.
/// </summary>
/// <remarks>Reads key types 0 and 1 (offset), 2 (classic group), 3 and 5 to 8 (consumer group), 11 (share group), with all versions of
/// their values. Writes offsets and classic groups in versions that each Kafka since 2.1 reads. The
/// last rebalances of a group have a key type of our own. Other types are ignored. Two of them belong to consumer groups,
/// 4 (the topics' metadata) and 16 (the topics of an expression): the broker computes both from the cluster's metadata.</remarks>
internal static class OffsetsRecordCodec
{
    private const short OldestOffsetKey = 0;
    private const short OffsetKey = 1;
    private const short GroupKey = 2;
    private const short ShareGroupKey = 11;

    /// <summary>Kafka ignores keys that it does not know, and its own key types are far below this number.</summary>
    private const short HistoryKey = 1000;

    /// <summary>The versions of offsets and classic groups. Only an offset with its own expiry time needs version 1, and only a member
    /// with a user needs the tagged fields of version 4.</summary>
    private const short WithExpiry = 1, Plain = 3, WithTags = 4;

    /// <returns>The key and the value. The value is null for a tombstone.</returns>
    public static (byte[] Key, byte[]? Value) Write(OffsetsRecord record) => record switch
    {
        OffsetsRecord.OffsetCommitted(var group, var partition, var offset) =>
            (KeyOf(group, partition), Value(offset, offset.ExpiresAt is null ? Plain : WithExpiry)),
        OffsetsRecord.OffsetDeleted(var group, var partition) => (KeyOf(group, partition), null),
        OffsetsRecord.GroupStored(var group, var metadata) =>
            (KeyOf(group, GroupKey), Value(metadata, metadata.Members.Any(each => each.Principal is not null) ? WithTags : Plain)),
        OffsetsRecord.GroupDeleted(var group) => (KeyOf(group, GroupKey), null),
        OffsetsRecord.ShareGroupStored(var group, var epoch) =>
            (KeyOf(group, ShareGroupKey), ToBytes(wire => ConsumerGroupCodec.WriteEpoch(wire, epoch))),
        OffsetsRecord.ShareGroupDeleted(var group) => (KeyOf(group, ShareGroupKey), null),
        OffsetsRecord.HistoryStored(var group, var rebalances) =>
            (KeyOf(group, HistoryKey), History([.. rebalances])),
        OffsetsRecord.HistoryDeleted(var group) => (KeyOf(group, HistoryKey), null),
        OffsetsRecord.ConsumerGroupStored(var group, var epoch) =>
            (KeyOf(group, ConsumerRecordKind.Group), ToBytes(wire => ConsumerGroupCodec.WriteEpoch(wire, epoch))),
        OffsetsRecord.ConsumerMemberStored(var group, var member, var metadata) =>
            (KeyOf(group, ConsumerRecordKind.Member, member), Value(metadata, version: 0)),
        OffsetsRecord.TargetEpochStored(var group, var epoch) =>
            (KeyOf(group, ConsumerRecordKind.TargetEpoch), ToBytes(wire => ConsumerGroupCodec.WriteEpoch(wire, epoch))),
        OffsetsRecord.TargetStored(var group, var member, var partitions) =>
            (KeyOf(group, ConsumerRecordKind.Target, member), ToBytes(wire => ConsumerGroupCodec.WriteTarget(wire, partitions))),
        OffsetsRecord.CurrentAssignmentStored(var group, var member, var assignment) => (
            KeyOf(group, ConsumerRecordKind.CurrentAssignment, member),
            Value(assignment, version: 0)),
        OffsetsRecord.ConsumerRecordDeleted(var group, var kind, var member) => (KeyOf(group, kind, member), null),
        _ => throw new ArgumentException($"No format is defined for {record}.", nameof(record)),
    };

    /// <param name="hasValue">False if the record is a tombstone.</param>
    /// <returns>The record, or null for an unknown type of key.</returns>
    /// <exception cref="WireException">The key or the value is malformed.</exception>
    public static OffsetsRecord? Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool hasValue)
    {
        var keys = new WireReader(key);
        var values = new WireReader(value);
        var type = keys.Int16();
        switch (type)
        {
            case OldestOffsetKey or OffsetKey:
                var group = keys.String(flexible: false);
                var partition = new TopicPartition(keys.String(flexible: false), keys.Int32());
                return hasValue
                    ? new OffsetsRecord.OffsetCommitted(group, partition, Value<CommittedOffset>(ref values, WithTags))
                    : new OffsetsRecord.OffsetDeleted(group, partition);
            case GroupKey:
                group = keys.String(flexible: false);
                return hasValue
                    ? new OffsetsRecord.GroupStored(group, Value<GroupMetadata>(ref values, WithTags))
                    : new OffsetsRecord.GroupDeleted(group);
            case ShareGroupKey:
                group = keys.String(flexible: false);
                return hasValue
                    ? new OffsetsRecord.ShareGroupStored(group, ConsumerGroupCodec.ReadEpoch(ref values))
                    : new OffsetsRecord.ShareGroupDeleted(group);
            case HistoryKey:
                group = keys.String(flexible: false);
                return hasValue
                    ? new OffsetsRecord.HistoryStored(
                        group, [.. values.Array<Rebalance>(flexible: false, values.FormatVersion(0, "a history"))])
                    : new OffsetsRecord.HistoryDeleted(group);
            default:
                var kind = (ConsumerRecordKind)type;
                return Enum.IsDefined(kind) ? ReadConsumerGroup(kind, ref keys, ref values, hasValue) : null;
        }
    }

    private static OffsetsRecord ReadConsumerGroup(
        ConsumerRecordKind kind, ref WireReader keys, ref WireReader values, bool hasValue)
    {
        var group = keys.String(flexible: false);
        var member = HasMember(kind) ? keys.String(flexible: false) : null;
        if (!hasValue) return new OffsetsRecord.ConsumerRecordDeleted(group, kind, member);
        return kind switch
        {
            ConsumerRecordKind.Group => new OffsetsRecord.ConsumerGroupStored(group, ConsumerGroupCodec.ReadEpoch(ref values)),
            ConsumerRecordKind.Member =>
                new OffsetsRecord.ConsumerMemberStored(group, member!, Value<ConsumerMemberMetadata>(ref values, newest: 0)),
            ConsumerRecordKind.TargetEpoch => new OffsetsRecord.TargetEpochStored(group, ConsumerGroupCodec.ReadEpoch(ref values)),
            ConsumerRecordKind.Target => new OffsetsRecord.TargetStored(group, member!, ConsumerGroupCodec.ReadTarget(ref values)),
            _ => new OffsetsRecord.CurrentAssignmentStored(group, member!, Value<CurrentAssignment>(ref values, newest: 0)),
        };
    }

    private static bool HasMember(ConsumerRecordKind kind) => kind is not (ConsumerRecordKind.Group or ConsumerRecordKind.TargetEpoch);

    private static byte[] KeyOf(string group, TopicPartition partition) => ToBytes(wire =>
    {
        wire.Int16(OffsetKey);
        wire.String(group, flexible: false);
        wire.String(partition.Topic, flexible: false);
        wire.Int32(partition.Partition);
    });

    private static byte[] KeyOf(string group, short type) => ToBytes(wire =>
    {
        wire.Int16(type);
        wire.String(group, flexible: false);
    });

    /// <param name="member">The member id. It is null only for a kind of record that a group has once.</param>
    private static byte[] KeyOf(string group, ConsumerRecordKind kind, string? member = null) => ToBytes(wire =>
    {
        wire.Int16((short)kind);
        wire.String(group, flexible: false);
        if (HasMember(kind)) wire.String(member!, flexible: false);
    });

    private static T Value<T>(ref WireReader wire, short newest)
        where T : IWireValue<T>
        => T.Read(ref wire, wire.FormatVersion(newest, typeof(T).Name));

    private static byte[] Value<T>(T value, short version)
        where T : IWireValue<T>
        => ToBytes(wire =>
        {
            wire.Int16(version);
            value.Write(wire, version);
        });

    private static byte[] History(Rebalance[] rebalances) => ToBytes(wire =>
    {
        wire.Int16(0);
        wire.Array(rebalances, flexible: false, version: 0);
    });
}
