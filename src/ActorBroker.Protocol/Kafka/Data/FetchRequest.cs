namespace ActorBroker.Protocol.Kafka;

/// <summary>A consumer or a follower reads records by this request (KIP-227, KIP-320, KIP-392, KIP-595, KIP-853, KIP-903, KIP-1166). The
/// codec is written by hand, because the request is on the hot path.</summary>
/// <remarks>Only followers use v18, so ApiVersions does not list it.</remarks>
[KafkaRequest<FetchResponse>(1, "4-17", Flexible = "12+")]
internal sealed partial record FetchRequest
{
    /// <summary>The number of the tagged fields with which our brokers coordinate compaction. Kafka counts its tags from 0, and skips
    /// unknown tags.</summary>
    internal const uint CompactionTag = 10_000;

    public string? ClusterId { get; init; }

    /// <summary>The follower that fetches, or none for a consumer. From v15 on, the wire has it in the tagged field
    /// <c>ReplicaState</c>.</summary>
    public BrokerId ReplicaId { get; init; } = BrokerId.None;

    /// <summary>The <see cref="ReplicaId"/> of a reader that copies the batches of any replica, up to its log end. Kafka calls it the
    /// debugging consumer.</summary>
    public static BrokerId AnyReplica => new(-2);

    /// <summary>The follower's broker epoch, from v15 on.</summary>
    public long ReplicaEpoch { get; init; } = -1;

    public int MaxWaitMs { get; init; }

    public int MinBytes { get; init; }

    public int MaxBytes { get; init; } = int.MaxValue;

    public IsolationLevel IsolationLevel { get; init; }

    public int SessionId { get; init; }

    /// <summary>The epoch is -1 if the request does not belong to a session.</summary>
    public int SessionEpoch { get; init; } = -1;

    public Topic[] Topics { get; init; } = [];

    public ForgottenTopic[] ForgottenTopicsData { get; init; } = [];

    public string RackId { get; init; } = "";

    /// <summary>Returns the session epoch of the request that follows.</summary>
    public static int SessionEpochAfter(int epoch) => epoch == int.MaxValue ? 1 : epoch + 1;

    public static FetchRequest Read(ref WireReader wire, short version)
    {
        var flexible = version >= 12;
        var request = new FetchRequest
        {
            ReplicaId = version <= 14 ? wire.BrokerId() : BrokerId.None,
            MaxWaitMs = wire.Int32(),
            MinBytes = wire.Int32(),
            MaxBytes = wire.Int32(),
            IsolationLevel = (IsolationLevel)wire.Int8(),
            SessionId = version >= 7 ? wire.Int32() : 0,
            SessionEpoch = version >= 7 ? wire.Int32() : -1,
            Topics = wire.Array<Topic>(flexible, version),
            ForgottenTopicsData = version >= 7 ? wire.Array<ForgottenTopic>(flexible, version) : [],
            RackId = version >= 11 ? wire.String(flexible) : "",
        };
        if (!flexible) return request;

        var tags = wire.Tags();
        while (wire.Next(ref tags))
        {
            if (tags.Number == 0) request = request with { ClusterId = wire.NullableString(flexible) };
            else if (tags.Number == 1 && version >= 15) request = request.WithReplicaState(ref wire);
        }

        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        var flexible = version >= 12;
        if (version <= 14) wire.BrokerId(ReplicaId);
        wire.Int32(MaxWaitMs);
        wire.Int32(MinBytes);
        wire.Int32(MaxBytes);
        wire.Int8((sbyte)IsolationLevel);
        if (version >= 7) wire.Int32(SessionId);
        if (version >= 7) wire.Int32(SessionEpoch);
        wire.Array(Topics, flexible, version);
        if (version >= 7) wire.Array(ForgottenTopicsData, flexible, version);
        if (version >= 11) wire.String(RackId, flexible);
        if (flexible) WriteTags(wire, version);
    }

    private FetchRequest WithReplicaState(ref WireReader wire)
    {
        var request = this with { ReplicaId = wire.BrokerId(), ReplicaEpoch = wire.Int64() };
        wire.SkipTags();
        return request;
    }

    private void WriteTags(WireWriter wire, short version)
    {
        var hasReplicaState = version >= 15 && (!ReplicaId.IsNone || ReplicaId == AnyReplica || ReplicaEpoch != -1);
        wire.TagCount((ClusterId is null ? 0 : 1) + (hasReplicaState ? 1 : 0));
        if (ClusterId is not null)
        {
            var tag = wire.BeginTag(0);
            wire.String(ClusterId, flexible: true);
            wire.EndTag(tag);
        }

        if (hasReplicaState)
        {
            var tag = wire.BeginTag(1);
            wire.BrokerId(ReplicaId);
            wire.Int64(ReplicaEpoch);
            wire.NoTags();
            wire.EndTag(tag);
        }
    }

    /// <param name="Name">The name is empty from v13 on, where the topic has its id instead.</param>
    public readonly record struct Topic(string Name, TopicId TopicId, Partition[] Partitions) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var (name, id, partitions) = TopicCodec.Read<Partition>(ref wire, version, flexible: version >= 12);
            return new(name, id, partitions);
        }

        public void Write(WireWriter wire, short version) =>
            TopicCodec.Write(wire, version, flexible: version >= 12, Name, TopicId, Partitions);
    }

    public readonly record struct Partition() : IWireValue<Partition>
    {
        /// <summary>The value of <see cref="HighWatermark"/> for a client without KIP-1166.</summary>
        private const long NoHighWatermark = long.MaxValue;

        public int Index { get; init; }

        public Epoch CurrentLeaderEpoch { get; init; } = Epoch.None;

        public Offset FetchOffset { get; init; }

        public Epoch LastFetchedEpoch { get; init; } = Epoch.None;

        /// <summary>Only a follower sends the start of its log.</summary>
        public Offset LogStartOffset { get; init; } = Offset.None;

        public int PartitionMaxBytes { get; init; }

        public TopicId ReplicaDirectoryId { get; init; }

        public Offset HighWatermark { get; init; } = new(NoHighWatermark);

        /// <summary>The follower has compacted its log up to this offset. Kafka does not have this field.</summary>
        public Offset CleanedUpTo { get; init; }

        public static Partition Read(ref WireReader wire, short version)
        {
            var partition = new Partition
            {
                Index = wire.Int32(),
                CurrentLeaderEpoch = version >= 9 ? wire.Epoch() : Epoch.None,
                FetchOffset = wire.Offset(),
                LastFetchedEpoch = version >= 12 ? wire.Epoch() : Epoch.None,
                LogStartOffset = version >= 5 ? wire.Offset() : Offset.None,
                PartitionMaxBytes = wire.Int32(),
            };
            if (version < 12) return partition;

            var tags = wire.Tags();
            while (wire.Next(ref tags))
            {
                if (tags.Number == 0 && version >= 17) partition = partition with { ReplicaDirectoryId = wire.TopicId() };
                else if (tags.Number == 1 && version >= 18) partition = partition with { HighWatermark = wire.Offset() };
                else if (tags.Number == CompactionTag) partition = partition with { CleanedUpTo = wire.Offset() };
            }

            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.Int32(Index);
            if (version >= 9) wire.Epoch(CurrentLeaderEpoch);
            wire.Offset(FetchOffset);
            if (version >= 12) wire.Epoch(LastFetchedEpoch);
            if (version >= 5) wire.Offset(LogStartOffset);
            wire.Int32(PartitionMaxBytes);
            if (version >= 12) WriteTags(wire, version);
        }

        private void WriteTags(WireWriter wire, short version)
        {
            var hasDirectory = version >= 17 && !ReplicaDirectoryId.IsNone;
            var hasHighWatermark = version >= 18 && HighWatermark.Value != NoHighWatermark;
            var isCleaned = CleanedUpTo != Offset.Zero;
            wire.TagCount((hasDirectory ? 1 : 0) + (hasHighWatermark ? 1 : 0) + (isCleaned ? 1 : 0));
            if (hasDirectory)
            {
                var tag = wire.BeginTag(0);
                wire.TopicId(ReplicaDirectoryId);
                wire.EndTag(tag);
            }

            if (hasHighWatermark)
            {
                var tag = wire.BeginTag(1);
                wire.Offset(HighWatermark);
                wire.EndTag(tag);
            }

            if (isCleaned)
            {
                var tag = wire.BeginTag(CompactionTag);
                wire.Offset(CleanedUpTo);
                wire.EndTag(tag);
            }
        }
    }

    /// <summary>The broker removes these partitions from the session.</summary>
    [KafkaStructure(Flexible = "12+")]
    public readonly partial record struct ForgottenTopic(
        [Versions("0-12")] string Name, [Versions("13+")] TopicId TopicId, int[] Partitions);
}

/// <summary>The records that a consumer reads: those below the high watermark, or below the last stable offset.</summary>
public enum IsolationLevel : sbyte
{
    ReadUncommitted = 0,
    ReadCommitted = 1,
}
