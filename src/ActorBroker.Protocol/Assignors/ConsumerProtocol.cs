using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Protocol.Assignors;

/// <summary>Reads and writes the subscriptions and assignments of groups with the protocol type "consumer". Members send a subscription
/// with each protocol that they support. Later versions only add fields at the end.</summary>
internal static class ConsumerProtocol
{
    public const string Type = "consumer";

    /// <summary>Writes a member's topics and its former partitions. In version 0, which every client reads, these are user data of the
    /// sticky assignor.</summary>
    public static byte[] WriteSubscription(
        IReadOnlyCollection<string> topics, IReadOnlyCollection<TopicPartition> owned, int generation)
    {
        using var wire = new WireWriter();
        wire.Int16(0);
        wire.Strings([.. topics.Order(StringComparer.Ordinal)], flexible: false);
        WriteUserData(wire, owned, generation);
        return wire.WrittenSpan.ToArray();
    }

    /// <param name="isCooperative">The member owns the partitions that the subscription lists (v1). Otherwise it has revoked them, and
    /// owned those in the user data of the sticky assignor.</param>
    /// <remarks>A subscription may end after the user data, whatever its version is.</remarks>
    /// <exception cref="WireException">The bytes are not a subscription.</exception>
    public static MemberSubscription ReadSubscription(string memberId, string? instanceId, ReadOnlyMemory<byte> bytes, bool isCooperative)
    {
        var wire = new WireReader(bytes);
        var version = ReadVersion(ref wire);
        var topics = wire.Strings(flexible: false);
        var userData = wire.Memory(flexible: false) ?? default;
        if (wire.Remaining == 0) version = 0;
        var owned = version >= 1 ? ReadPartitions(ref wire) : [];
        var generation = version >= 2 ? wire.Int32() : -1;
        var rack = version >= 3 ? wire.NullableString(flexible: false) : null;
        var (last, lastGeneration) = ReadUserData(userData);
        return new(memberId, instanceId, topics, isCooperative ? owned : last, isCooperative && version >= 2 ? generation : lastGeneration)
        {
            Rack = rack is "" ? null : rack,
        };
    }

    /// <summary>Returns whether the subscription ends after the user data, although its version has more fields. kafka-go and
    /// @platformatic/kafka send such subscriptions.</summary>
    public static bool LacksFields(ReadOnlyMemory<byte> subscription)
    {
        try
        {
            var wire = new WireReader(subscription);
            if (ReadVersion(ref wire) == 0) return false;
            wire.Strings(flexible: false);
            wire.Memory(flexible: false);
            return wire.Remaining == 0;
        }
        catch (WireException)
        {
            return false;
        }
    }

    /// <summary>Reads only the topics of a subscription.</summary>
    /// <returns>False if the bytes are in another format, which clients may choose.</returns>
    public static bool TryReadTopics(ReadOnlyMemory<byte> subscription, ISet<string> topics)
    {
        try
        {
            var wire = new WireReader(subscription);
            ReadVersion(ref wire);
            topics.UnionWith(wire.Strings(flexible: false));
            return true;
        }
        catch (WireException)
        {
            return false;
        }
    }

    /// <param name="stickyGeneration">The generation, if the sticky assignor computed the assignment. Then the assignment has user data:
    /// sarama sends them in its next subscription, and the assignor finds there what the member owned. Null for other assignors.</param>
    public static byte[] WriteAssignment(IReadOnlyCollection<TopicPartition> partitions, int? stickyGeneration = null)
    {
        using var wire = new WireWriter();
        wire.Int16(0);
        WritePartitions(wire, partitions);
        if (stickyGeneration is { } generation) WriteUserData(wire, partitions, generation);
        else wire.BytesLength(-1, flexible: false);
        return wire.WrittenSpan.ToArray();
    }

    /// <exception cref="WireException">The bytes are not an assignment.</exception>
    public static List<TopicPartition> ReadAssignment(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty) return []; // The leader has assigned nothing to this member.
        var wire = new WireReader(bytes);
        ReadVersion(ref wire);
        return ReadPartitions(ref wire);
    }

    private static short ReadVersion(ref WireReader wire)
    {
        var version = wire.Int16();
        return version >= 0 ? version : throw new WireException($"Unknown consumer protocol version {version}.");
    }

    private static void WriteUserData(WireWriter wire, IReadOnlyCollection<TopicPartition> owned, int generation)
    {
        using var userData = new WireWriter();
        WritePartitions(userData, owned);
        userData.Int32(generation);
        wire.Bytes(userData.WrittenSpan, flexible: false);
    }

    /// <summary>The sticky assignor has the member's last partitions and their generation, the cooperative one only the
    /// generation.</summary>
    private static (List<TopicPartition> Owned, int Generation) ReadUserData(ReadOnlyMemory<byte> userData)
    {
        try
        {
            var wire = new WireReader(userData);
            var owned = userData.Length > sizeof(int) ? ReadPartitions(ref wire) : [];
            return (owned, wire.Remaining >= sizeof(int) ? wire.Int32() : -1);
        }
        catch (WireException)
        {
            return ([], -1); // Another assignor has written this user data.
        }
    }

    private static void WritePartitions(WireWriter wire, IReadOnlyCollection<TopicPartition> partitions)
    {
        var topics = partitions.GroupBy(p => p.Topic).ToList();
        wire.ArrayLength(topics.Count, flexible: false);
        foreach (var topic in topics)
        {
            wire.String(topic.Key, flexible: false);
            wire.Int32Array([.. topic.Select(p => p.Partition)], flexible: false);
        }
    }

    private static List<TopicPartition> ReadPartitions(ref WireReader wire)
    {
        var partitions = new List<TopicPartition>();
        for (var topics = wire.ArrayLength(flexible: false); topics > 0; topics--)
        {
            var topic = wire.String(flexible: false);
            var indexes = wire.Int32Array(flexible: false);
            if (topic.Length > TopicNames.MaxLength) continue; // No topic has such a name, and it would be hashed for each partition.
            foreach (var partition in indexes) partitions.Add(new(topic, partition));
        }
        return partitions;
    }
}
