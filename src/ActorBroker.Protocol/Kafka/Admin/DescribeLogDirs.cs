namespace ActorBroker.Protocol.Kafka;

/// <summary>DescribeLogDirs: key 35, versions 1-4. v2 is flexible.</summary>
/// <param name="Topics">Null: all partitions.</param>
public sealed record DescribeLogDirsRequest(DescribeLogDirsRequest.Topic[]? Topics)
    : IRequest<DescribeLogDirsRequest, DescribeLogDirsResponse>
{
    public static ApiKey Key => ApiKey.DescribeLogDirs;

    public static DescribeLogDirsRequest Read(ref WireReader wire, short version)
    {
        var flexible = version >= 2;
        var request = new DescribeLogDirsRequest(wire.NullableArray<Topic>(flexible, version));
        if (flexible) wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        var flexible = version >= 2;
        wire.NullableArray(Topics, flexible, version);
        if (flexible) wire.NoTags();
    }

    public readonly record struct Topic(string Name, int[] Partitions) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var flexible = version >= 2;
            var topic = new Topic(wire.String(flexible), wire.Int32Array(flexible));
            if (flexible) wire.SkipTags();
            return topic;
        }

        public void Write(WireWriter wire, short version)
        {
            var flexible = version >= 2;
            wire.String(Name, flexible);
            wire.Int32Array(Partitions, flexible);
            if (flexible) wire.NoTags();
        }
    }
}

/// <summary>DescribeLogDirs: key 35, versions 1-4. v2 is flexible; v3 adds the error of the whole request, v4 the disks' sizes
/// (KIP-827).</summary>
public sealed record DescribeLogDirsResponse(
    DescribeLogDirsResponse.Result[] Results, ErrorCode ErrorCode = ErrorCode.None, int ThrottleTimeMs = 0)
    : IWireValue<DescribeLogDirsResponse>
{
    /// <summary>This tag is ActorBroker's own, far above those that Kafka assigns.</summary>
    private const uint WaitingTag = 10_000;

    /// <summary>The topics of which delayed records wait. Kafka has no such field, and its clients skip it.</summary>
    public WaitingTopic[] Waiting { get; init; } = [];

    public static DescribeLogDirsResponse Read(ref WireReader wire, short version)
    {
        var flexible = version >= 2;
        var throttle = wire.Int32();
        var error = version >= 3 ? wire.ErrorCode() : ErrorCode.None;
        var response = new DescribeLogDirsResponse(wire.Array<Result>(flexible, version), error, throttle);
        if (!flexible) return response;
        for (var tags = wire.Tags(); wire.Next(ref tags);)
            if (tags.Number == WaitingTag) response = response with { Waiting = wire.Array<WaitingTopic>(flexible, version) };
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        var flexible = version >= 2;
        wire.ThrottleTime(ThrottleTimeMs);
        if (version >= 3) wire.ErrorCode(ErrorCode);
        wire.Array(Results, flexible, version);
        if (!flexible) return;
        wire.TagCount(Waiting.Length == 0 ? 0 : 1);
        if (Waiting.Length == 0) return;
        var tag = wire.BeginTag(WaitingTag);
        wire.Array(Waiting, flexible, version);
        wire.EndTag(tag);
    }

    /// <summary>The number of a topic's delayed records that wait on this broker.</summary>
    public readonly record struct WaitingTopic(string Name, long Records) : IWireValue<WaitingTopic>
    {
        public static WaitingTopic Read(ref WireReader wire, short version) => new(wire.String(flexible: true), wire.Int64());

        public void Write(WireWriter wire, short version)
        {
            wire.String(Name, flexible: true);
            wire.Int64(Records);
        }
    }

    /// <summary>One data directory.</summary>
    /// <param name="ErrorCode"><see cref="ErrorCode.KafkaStorageError"/>: the directory has failed.</param>
    /// <param name="TotalBytes">Size of the disk; -1: unknown.</param>
    /// <param name="UsableBytes">Free space on the disk; -1: unknown.</param>
    public readonly record struct Result(
        ErrorCode ErrorCode, string LogDir, Topic[] Topics, long TotalBytes = -1, long UsableBytes = -1) : IWireValue<Result>
    {
        public static Result Read(ref WireReader wire, short version)
        {
            var flexible = version >= 2;
            var result = new Result(wire.ErrorCode(), wire.String(flexible), wire.Array<Topic>(flexible, version));
            if (version >= 4) result = result with { TotalBytes = wire.Int64(), UsableBytes = wire.Int64() };
            if (flexible) wire.SkipTags();
            return result;
        }

        public void Write(WireWriter wire, short version)
        {
            var flexible = version >= 2;
            wire.ErrorCode(ErrorCode);
            wire.String(LogDir, flexible);
            wire.Array(Topics, flexible, version);
            if (version >= 4)
            {
                wire.Int64(TotalBytes);
                wire.Int64(UsableBytes);
            }
            if (flexible) wire.NoTags();
        }
    }

    public readonly record struct Topic(string Name, Partition[] Partitions) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var flexible = version >= 2;
            var topic = new Topic(wire.String(flexible), wire.Array<Partition>(flexible, version));
            if (flexible) wire.SkipTags();
            return topic;
        }

        public void Write(WireWriter wire, short version)
        {
            var flexible = version >= 2;
            wire.String(Name, flexible);
            wire.Array(Partitions, flexible, version);
            if (flexible) wire.NoTags();
        }
    }

    /// <param name="PartitionSize">Size of all segments.</param>
    /// <param name="OffsetLag">Missing records of a log that is being moved to this directory.</param>
    public readonly record struct Partition(int PartitionIndex, long PartitionSize, long OffsetLag, bool IsFutureKey)
        : IWireValue<Partition>
    {
        public static Partition Read(ref WireReader wire, short version)
        {
            var partition = new Partition(wire.Int32(), wire.Int64(), wire.Int64(), wire.Boolean());
            if (version >= 2) wire.SkipTags();
            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.Int32(PartitionIndex);
            wire.Int64(PartitionSize);
            wire.Int64(OffsetLag);
            wire.Boolean(IsFutureKey);
            if (version >= 2) wire.NoTags();
        }
    }
}
