using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ActorBroker.Core.Security;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups.Records;

/// <summary>Values of groups of the consumer protocol (KIP-848). All have version 0 and are flexible.</summary>
/// <remarks>Fields that newer versions of Kafka add are tagged, and skipped.</remarks>
internal static class ConsumerGroupCodec
{
    private const uint AssignmentEpochsTag = 0;

    /// <summary>Value of <see cref="OffsetsRecord.ConsumerGroupStored"/> and of <see cref="OffsetsRecord.TargetEpochStored"/>.</summary>
    public static int ReadEpoch(ref WireReader wire)
    {
        ReadVersion(ref wire);
        var epoch = wire.Int32();
        wire.SkipTags();
        return epoch;
    }

    public static void WriteEpoch(WireWriter wire, int epoch)
    {
        wire.Int16(0);
        wire.Int32(epoch);
        wire.NoTags();
    }

    public static ImmutableArray<TopicPartitions> ReadTarget(ref WireReader wire)
    {
        ReadVersion(ref wire);
        var partitions = ReadPartitions(ref wire, withEpochs: false);
        wire.SkipTags();
        return partitions;
    }

    public static void WriteTarget(WireWriter wire, ImmutableArray<TopicPartitions> partitions)
    {
        wire.Int16(0);
        WritePartitions(wire, partitions, withEpochs: false);
        wire.NoTags();
    }

    public static CurrentAssignment ReadCurrentAssignment(ref WireReader wire)
    {
        ReadVersion(ref wire);
        var assignment = new CurrentAssignment(
            MemberEpoch: wire.Int32(),
            PreviousMemberEpoch: wire.Int32(),
            State: ReadState(ref wire),
            Assigned: ReadPartitions(ref wire, withEpochs: true),
            Revoking: ReadPartitions(ref wire, withEpochs: true));
        wire.SkipTags();
        return assignment;
    }

    public static void WriteCurrentAssignment(WireWriter wire, CurrentAssignment assignment)
    {
        wire.Int16(0);
        wire.Int32(assignment.MemberEpoch);
        wire.Int32(assignment.PreviousMemberEpoch);
        wire.Int8((sbyte)assignment.State);
        WritePartitions(wire, assignment.Assigned, withEpochs: true);
        WritePartitions(wire, assignment.Revoking, withEpochs: true);
        wire.NoTags();
    }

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

    private static void ReadVersion(ref WireReader wire) => wire.FormatVersion(newest: 0, "a record of a consumer group");

    private static ConsumerMemberState ReadState(ref WireReader wire)
    {
        var state = (ConsumerMemberState)wire.Int8();
        return Enum.IsDefined(state) ? state : throw new WireException($"Unknown state {state} of a member.");
    }

    private static ImmutableArray<TopicPartitions> ReadPartitions(ref WireReader wire, bool withEpochs)
    {
        var topics = ImmutableArray.CreateBuilder<TopicPartitions>();
        for (var left = wire.ArrayLength(flexible: true); left > 0; left--)
        {
            var topic = new TopicPartitions(wire.TopicId(), Immutable(wire.Int32Array(flexible: true)));
            var tags = wire.Tags();
            while (wire.Next(ref tags))
            {
                if (withEpochs && tags.Number == AssignmentEpochsTag)
                    topic = topic with { AssignmentEpochs = ReadEpochs(ref wire, topic) };
            }
            topics.Add(topic);
        }
        return topics.ToImmutable();
    }

    /// <summary>Kafka ignores epochs, too, if there is not one for each partition.</summary>
    private static ImmutableArray<int> ReadEpochs(ref WireReader wire, TopicPartitions topic)
    {
        var epochs = wire.NullableArray(flexible: true, version: 0, static (ref wire, _) => wire.Int32());
        return epochs?.Length == topic.Partitions.Length ? Immutable(epochs) : default;
    }

    private static void WritePartitions(WireWriter wire, ImmutableArray<TopicPartitions> topics, bool withEpochs)
    {
        wire.ArrayLength(topics.Length, flexible: true);
        foreach (var topic in topics)
        {
            wire.TopicId(topic.Topic);
            WriteNumbers(wire, topic.Partitions);
            var hasEpochs = withEpochs && !topic.AssignmentEpochs.IsDefault;
            wire.TagCount(hasEpochs ? 1 : 0);
            if (!hasEpochs) continue;
            var tag = wire.BeginTag(AssignmentEpochsTag);
            WriteNumbers(wire, topic.AssignmentEpochs);
            wire.EndTag(tag);
        }
    }

    private static void WriteNumbers(WireWriter wire, ImmutableArray<int> numbers)
    {
        wire.ArrayLength(numbers.Length, flexible: true);
        foreach (var number in numbers) wire.Int32(number);
    }

    private static ImmutableArray<T> Immutable<T>(T[] items) => ImmutableCollectionsMarshal.AsImmutableArray(items);
}
