using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ActorBroker.Core.Security;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups.Records;

/// <summary>Values of groups of the consumer protocol (KIP-848). All have version 0 and are flexible.</summary>
/// <remarks>Fields that newer versions of Kafka add are tagged, and skipped.</remarks>
internal static class ConsumerGroupCodec
{
    private const uint ClassicTag = 0;
    private const uint AssignmentEpochsTag = 0;

    /// <summary>Kafka does not have this tag, and ignores it.</summary>
    private const uint UserTag = 1000;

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

    public static ConsumerMemberMetadata ReadMember(ref WireReader wire)
    {
        ReadVersion(ref wire);
        var member = new ConsumerMemberMetadata(
            InstanceId: wire.NullableString(flexible: true),
            RackId: wire.NullableString(flexible: true),
            ClientId: wire.String(flexible: true),
            ClientHost: wire.String(flexible: true),
            Topics: Immutable(wire.Strings(flexible: true)),
            TopicRegex: wire.NullableString(flexible: true),
            RebalanceTimeout: TimeSpan.FromMilliseconds(wire.Int32()),
            Assignor: wire.NullableString(flexible: true),
            Classic: null);
        var tags = wire.Tags();
        while (wire.Next(ref tags))
        {
            if (tags.Number == ClassicTag) member = member with { Classic = ReadClassic(ref wire) };
            else if (tags.Number == UserTag) member = member with { Principal = new(KafkaPrincipal.User, wire.String(flexible: true)) };
        }
        return member;
    }

    public static void WriteMember(WireWriter wire, ConsumerMemberMetadata member)
    {
        wire.Int16(0);
        wire.NullableString(member.InstanceId, flexible: true);
        wire.NullableString(member.RackId, flexible: true);
        wire.String(member.ClientId, flexible: true);
        wire.String(member.ClientHost, flexible: true);
        wire.ArrayLength(member.Topics.Length, flexible: true);
        foreach (var topic in member.Topics) wire.String(topic, flexible: true);
        wire.NullableString(member.TopicRegex, flexible: true);
        wire.Int32((int)member.RebalanceTimeout.TotalMilliseconds);
        wire.NullableString(member.Assignor, flexible: true);
        wire.TagCount((member.Classic is null ? 0 : 1) + (member.Principal is null ? 0 : 1));
        if (member.Classic is { } classic) WriteClassic(wire, classic);
        if (member.Principal is not { } principal) return;
        var tag = wire.BeginTag(UserTag);
        wire.String(principal.Name, flexible: true);
        wire.EndTag(tag);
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

    private static void ReadVersion(ref WireReader wire)
    {
        var version = wire.Int16();
        if (version != 0) throw new WireException($"Unknown version {version} of a record of a consumer group.");
    }

    /// <summary>A tagged structure that may be null: 0 for null, otherwise 1 and its fields.</summary>
    private static ClassicMemberMetadata? ReadClassic(ref WireReader wire)
    {
        if (wire.UnsignedVarint() == 0) return null;
        var sessionTimeout = TimeSpan.FromMilliseconds(wire.Int32());
        var protocols = ImmutableArray.CreateBuilder<MemberProtocol>();
        for (var left = wire.ArrayLength(flexible: true); left > 0; left--)
        {
            protocols.Add(new(wire.String(flexible: true), wire.Bytes(flexible: true)));
            wire.SkipTags();
        }
        wire.SkipTags();
        return new(sessionTimeout, protocols.ToImmutable());
    }

    private static void WriteClassic(WireWriter wire, ClassicMemberMetadata classic)
    {
        var tag = wire.BeginTag(ClassicTag);
        wire.UnsignedVarint(1);
        wire.Int32((int)classic.SessionTimeout.TotalMilliseconds);
        wire.ArrayLength(classic.Protocols.Length, flexible: true);
        foreach (var protocol in classic.Protocols)
        {
            wire.String(protocol.Name, flexible: true);
            wire.Bytes(protocol.Metadata.Span, flexible: true);
            wire.NoTags();
        }
        wire.NoTags();
        wire.EndTag(tag);
    }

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
