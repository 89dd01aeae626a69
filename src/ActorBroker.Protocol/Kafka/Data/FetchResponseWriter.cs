namespace ActorBroker.Protocol.Kafka;

/// <summary>
/// Writes a Fetch response without its records, which are sent from files. The calls are
/// <c>Begin (Topic (Partition EndPartition)* EndTopic)* End</c>, as often as the given counts say.
/// </summary>
/// <remarks>
/// <see cref="Partition"/> ends with the length of the records, whose bytes belong at the writer's present
/// <see cref="WireWriter.Length"/>. The caller notes this position, and includes the records in <c>bytesElsewhere</c> of
/// <see cref="WireWriter.EndFrame"/>. The connection then sends the written bytes in pieces, with a file range between two of
/// them. The records are never null, because librdkafka would refuse the whole response.
/// </remarks>
internal readonly ref struct FetchResponseWriter(WireWriter wire, short version)
{
    private readonly bool _flexible = version >= 12;

    public void Begin(int throttleTimeMs, ErrorCode errorCode, int sessionId, int topics)
    {
        wire.ThrottleTime(throttleTimeMs);
        if (version >= 7) wire.ErrorCode(errorCode);
        if (version >= 7) wire.Int32(sessionId);
        wire.ArrayLength(topics, _flexible);
    }

    /// <param name="name">Versions up to 12 have the name, and later versions the id.</param>
    public void Topic(string name, TopicId id, int partitions)
    {
        if (version <= 12) wire.String(name, _flexible);
        else wire.TopicId(id);
        wire.ArrayLength(partitions, _flexible);
    }

    /// <summary>Writes the fields before the records, and the length of the records.</summary>
    public void Partition(in FetchResponse.PartitionHead head, int recordsLength)
    {
        wire.Int32(head.Index);
        wire.ErrorCode(head.ErrorCode);
        wire.Offset(head.HighWatermark);
        wire.Offset(head.LastStableOffset);
        if (version >= 5) wire.Offset(head.LogStartOffset);
        wire.NullableArray(head.AbortedTransactions, _flexible, version);
        if (version >= 11) wire.BrokerId(head.PreferredReadReplica);
        wire.BytesLength(recordsLength, _flexible);
    }

    /// <summary>Writes the fields after the records.</summary>
    public void EndPartition(in FetchResponse.PartitionHead head)
    {
        if (!_flexible) return;
        var isCompacted = head.Compaction != default;
        ReadOnlySpan<bool> present = [head.DivergingEpoch.HasValue, head.CurrentLeader.HasValue, head.SnapshotId.HasValue, isCompacted];
        wire.TagCount(present.Count(true));
        if (head.DivergingEpoch is { } diverging) wire.Tag(0, diverging, version);
        if (head.CurrentLeader is { } leader) wire.Tag(1, leader, version);
        if (head.SnapshotId is { } snapshot) wire.Tag(2, snapshot, version);
        if (isCompacted) wire.Tag(FetchRequest.CompactionTag, head.Compaction, version);
    }

    public void EndTopic()
    {
        if (_flexible) wire.NoTags();
    }

    public void End(ReadOnlySpan<NodeEndpoint> nodeEndpoints = default)
    {
        if (_flexible) NodeEndpoint.WriteTags(wire, version >= 16 ? nodeEndpoints : [], version);
    }
}
