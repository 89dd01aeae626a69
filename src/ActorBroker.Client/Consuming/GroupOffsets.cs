using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>The member that commits, and its generation. The coordinator accepts <see cref="NoMember"/> only while the group has no
/// members.</summary>
internal readonly record struct Committer(int Generation, string MemberId, string? InstanceId)
{
    public static readonly Committer NoMember = new(-1, "", null);
}

/// <summary>Reads, writes and deletes the committed offsets of a group.</summary>
internal static class GroupOffsets
{
    /// <summary>Later versions of OffsetFetch and OffsetCommit have topic ids.</summary>
    private const short LastVersionWithTopicNames = 9;

    /// <param name="partitions">The partitions, or null for all partitions.</param>
    /// <param name="requireStable">True to wait for transactions that commit offsets, as a consumer must before it continues at these
    /// offsets.</param>
    /// <returns>The committed offsets, without partitions that have none.</returns>
    public static async Task<Dictionary<TopicPartition, Offset>> FetchAsync(
        GroupCoordinator coordinator, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken cancellation,
        bool requireStable = false) =>
        (await FetchWithMetadataAsync(coordinator, partitions, cancellation, requireStable))
            .ToDictionary(each => each.Key, each => each.Value.Offset);

    /// <inheritdoc cref="FetchAsync"/>
    public static async Task<Dictionary<TopicPartition, (Offset Offset, string? Metadata)>> FetchWithMetadataAsync(
        GroupCoordinator coordinator, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken cancellation,
        bool requireStable = false)
    {
        var topics = partitions?.GroupBy(p => p.Topic)
            .Select(t => new OffsetFetchRequest.Topic(t.Key, [.. t.Select(p => p.Partition)])).ToArray();
        var response = await coordinator.SendAsync(
            new OffsetFetchRequest([new(coordinator.GroupId, topics)], requireStable),
            FirstError, cancellation, LastVersionWithTopicNames);
        var offsets = new Dictionary<TopicPartition, (Offset, string?)>();
        foreach (var topic in response.Groups[0].Topics)
            foreach (var partition in topic.Partitions)
                if (!partition.CommittedOffset.IsNone)
                    offsets[new(topic.Name, partition.Index)] = (partition.CommittedOffset, partition.Metadata);
        return offsets;
    }

    /// <param name="epochBefore">Returns the leader epoch of the last record before an offset, which lets the next owner of the partition
    /// detect a truncation (KIP-320). Null means that the epochs are unknown.</param>
    /// <param name="topicIds">If this has the ids of all topics, the commit uses them, so that a re-created topic can't get an old
    /// offset.</param>
    /// <param name="metadata">The text to store with each offset, or null for none.</param>
    /// <exception cref="KafkaException">The commit failed for some partitions. The exception has the first error.</exception>
    public static async Task CommitAsync(
        GroupCoordinator coordinator, Committer committer, IReadOnlyDictionary<TopicPartition, Offset> offsets,
        CancellationToken cancellation, Func<TopicPartition, Offset, Epoch>? epochBefore = null,
        Dictionary<string, TopicId>? topicIds = null, Dictionary<TopicPartition, string>? metadata = null)
    {
        if (offsets.Count == 0) return;
        var isById = topicIds is not null && offsets.Keys.All(partition => topicIds.ContainsKey(partition.Topic));
        var response = await coordinator.SendAsync(
            new OffsetCommitRequest
            {
                GroupId = coordinator.GroupId,
                GenerationIdOrMemberEpoch = committer.Generation,
                MemberId = committer.MemberId,
                GroupInstanceId = committer.InstanceId,
                Topics = [.. offsets.GroupBy(o => o.Key.Topic).Select(topic => new OffsetCommitRequest.Topic(
                    topic.Key,
                    [.. topic.Select(o => new OffsetCommitRequest.Partition(
                        o.Key.Partition, o.Value, epochBefore?.Invoke(o.Key, o.Value) ?? Epoch.None, metadata?[o.Key] ?? ""))],
                    isById ? topicIds![topic.Key] : TopicId.None))],
            },
            // An assigned topic whose id is unknown was deleted, so a retry would only delay the rebalance.
            answer => FirstError(answer) is not ErrorCode.UnknownTopicId and var error ? error : ErrorCode.None,
            cancellation, isById ? short.MaxValue : LastVersionWithTopicNames);
        KafkaException.ThrowIfError(FirstError(response), "A topic was deleted, so its offsets can't be committed");
    }

    /// <returns>The result for each partition.</returns>
    /// <exception cref="KafkaException">There is no such group, or its members are not consumers.</exception>
    public static async Task<Dictionary<TopicPartition, ErrorCode>> DeleteAsync(
        GroupCoordinator coordinator, IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        var response = await coordinator.SendAsync(
            new OffsetDeleteRequest(
                coordinator.GroupId,
                [.. partitions.GroupBy(p => p.Topic).Select(t => new OffsetDeleteRequest.Topic(t.Key, [.. t.Select(p => p.Partition)]))]),
            r => r.ErrorCode, cancellation);
        return response.Topics
            .SelectMany(t => t.Partitions, (t, p) => KeyValuePair.Create(new TopicPartition(t.Name, p.Index), p.ErrorCode))
            .ToDictionary();
    }

    private static ErrorCode FirstError(OffsetFetchResponse response) =>
        response.Groups[0].Topics.SelectMany(t => t.Partitions).Select(p => p.ErrorCode).Prepend(response.Groups[0].ErrorCode)
            .FirstOrDefault(e => e != ErrorCode.None);

    /// <summary>Returns the first error. That of a deleted topic comes last, because the commit for the others may need a retry.</summary>
    private static ErrorCode FirstError(OffsetCommitResponse response) =>
        response.Topics.SelectMany(t => t.Partitions).Select(p => p.ErrorCode).OrderBy(e => e == ErrorCode.UnknownTopicId)
            .FirstOrDefault(e => e != ErrorCode.None);
}
