using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ActorBroker.Core.Security;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups.Records;

/// <summary>Reads and writes the parts of the records of consumer groups (KIP-848) that no declaration describes. All have version 0 and
/// are flexible.</summary>
/// <remarks>Newer versions of Kafka add only tagged fields, which the reader skips.</remarks>
internal static class ConsumerGroupCodec
{
    /// <summary>Reads the value of <see cref="OffsetsRecord.ConsumerGroupStored"/> and of
    /// <see cref="OffsetsRecord.TargetEpochStored"/>.</summary>
    public static int ReadEpoch(ref WireReader wire)
    {
        ReadVersion(ref wire);
        return wire.SkipTagsAfter(wire.Int32());
    }

    public static void WriteEpoch(WireWriter wire, int epoch)
    {
        wire.Int16(0);
        wire.Int32(epoch);
        wire.NoTags();
    }

    public static ImmutableArray<TopicPartitions> ReadTarget(ref WireReader wire) =>
        [.. wire.SkipTagsAfter(wire.Array<TopicPartitions>(flexible: true, ReadVersion(ref wire))).Select(WithoutEpochs)];

    public static void WriteTarget(WireWriter wire, ImmutableArray<TopicPartitions> partitions)
    {
        wire.Int16(0);
        wire.Array([.. partitions.Select(WithoutEpochs)], flexible: true, version: 0);
        wire.NoTags();
    }

    /// <summary>Kafka's schema allows null for the epochs of an assignment.</summary>
    public static ImmutableArray<int> ReadEpochs(ref WireReader wire) =>
        ImmutableCollectionsMarshal.AsImmutableArray(wire.NullableArray(flexible: true, version: 0, static (ref wire, _) => wire.Int32()));

    public static void Write(WireWriter wire, ImmutableArray<int> epochs) => wire.Int32Array([.. epochs], flexible: true);

    /// <summary>A tagged structure that may be null begins with 0 for null, and otherwise with 1.</summary>
    public static ClassicMemberMetadata? ReadClassic(ref WireReader wire, short version) =>
        wire.UnsignedVarint() == 0 ? null : ClassicMemberMetadata.Read(ref wire, version);

    public static void Write(WireWriter wire, ClassicMemberMetadata classic, short version)
    {
        wire.UnsignedVarint(1);
        classic.Write(wire, version);
    }

    /// <summary>A record has only the name of a member's user, in a tag that Kafka ignores.</summary>
    public static KafkaPrincipal ReadUser(ref WireReader wire) => new(KafkaPrincipal.User, wire.String(flexible: true));

    public static void Write(WireWriter wire, KafkaPrincipal user) => wire.String(user.Name, flexible: true);

    private static short ReadVersion(ref WireReader wire) => wire.FormatVersion(newest: 0, "a consumer group record");

    private static TopicPartitions WithoutEpochs(TopicPartitions topic) => topic with { AssignmentEpochs = default };
}
