namespace ActorBroker.Protocol.Kafka;

/// <summary>Reads the committed offsets of groups (KIP-447, KIP-709, KIP-848).</summary>
[KafkaRequest<OffsetFetchResponse>(9, "1-10", Flexible = "6+")]
internal sealed partial record OffsetFetchRequest(
    [SingleItem("1-7")] OffsetFetchRequest.Group[] Groups,
    [Versions("7+")] bool RequireStable = false)
{
    /// <param name="Topics">From v2 on, null means all topics with an offset.</param>
    public readonly record struct Group(
        string GroupId,
        [NullableVersions("2+")] Topic[]? Topics,
        [Before(nameof(Topics)), Versions("9+")] string? MemberId = null,
        [Before(nameof(Topics)), Versions("9+")] int MemberEpoch = -1);

    public readonly record struct Topic(
        [Versions("0-9")] string Name,
        int[] PartitionIndexes,
        [Before(nameof(PartitionIndexes)), Versions("10+")] TopicId TopicId = default);
}

/// <param name="Groups">Versions up to 7 have exactly one group, without its id.</param>
internal sealed partial record OffsetFetchResponse(
    [SingleItem("1-7")] OffsetFetchResponse.Group[] Groups,
    [First, Versions("3+")] int ThrottleTimeMs = 0)
{
    public readonly record struct Group(
        [Versions("8+")] string GroupId,
        Topic[] Topics,
        [Versions("2+")] ErrorCode ErrorCode = ErrorCode.None);

    public readonly record struct Topic(
        [Versions("0-9")] string Name,
        Partition[] Partitions,
        [Before(nameof(Partitions)), Versions("10+")] TopicId TopicId = default);

    /// <param name="CommittedOffset">The offset is none if the group has not committed one, which is no error.</param>
    public readonly record struct Partition(
        int Index, Offset CommittedOffset, [Versions("5+")] Epoch CommittedLeaderEpoch, string? Metadata, ErrorCode ErrorCode)
    {
        /// <summary>The response if there is no committed offset, or an error.</summary>
        public static Partition None(int index, ErrorCode error = ErrorCode.None) =>
            new(index, Offset.None, Epoch.None, "", error);
    }
}
