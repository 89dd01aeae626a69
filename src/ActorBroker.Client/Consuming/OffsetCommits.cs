using ActorBroker.Protocol;

namespace ActorBroker.Client.Consuming;

/// <summary>Commits offsets with one request at a time, so that an older commit never replaces a newer one.</summary>
/// <param name="committer">Returns the member at the time of the request.</param>
internal sealed class OffsetCommits(GroupCoordinator coordinator, ConsumerPartitions partitions, Func<Committer> committer)
{
    private readonly SemaphoreSlim _one = new(1, 1);

    /// <param name="choose">Returns the offset to commit of a partition; none: do not commit it.</param>
    /// <exception cref="KafkaException">The coordinator refused the commit, for example because the group has removed the
    /// member.</exception>
    public async Task CommitAsync(Func<AssignedPartition, Offset> choose, CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation);
        try
        {
            var topicIds = new Dictionary<string, TopicId>();
            var offsets = partitions.Offsets(partition =>
            {
                if (!partition.TopicId.IsNone) topicIds[partition.Id.Topic] = partition.TopicId;
                return choose(partition);
            });
            if (offsets.Count == 0) return;
            await SendAsync(
                member => GroupOffsets.CommitAsync(coordinator, member, offsets, cancellation, partitions.EpochBefore, topicIds),
                isOwner: () => !offsets.Keys.Except(partitions.All).Any(), // Another member may have a lost partition, and a later offset.
                cancellation);
            partitions.Committed(offsets);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>Commits offsets with a transaction, which has the results of their records.</summary>
    /// <exception cref="KafkaException"><see cref="ErrorCode.StaleMemberEpoch"/>: another member may have processed these records
    /// too.</exception>
    public async Task CommitAsync(
        Transaction transaction, IReadOnlyDictionary<AssignedPartition, Offset> ends, CancellationToken cancellation)
    {
        var offsets = ends.ToDictionary(end => end.Key.Id, end => end.Value);
        await _one.WaitAsync(cancellation);
        try
        {
            await SendAsync(
                member => ends.Keys.All(partitions.IsAssigned) // After the epoch was read. A member that has joined again has a new one.
                    ? transaction.CommitOffsetsAsync(coordinator, member, offsets, partitions.EpochBefore, cancellation)
                    : throw new KafkaException(ErrorCode.StaleMemberEpoch, "The records belong to another member of the group now"),
                isOwner: () => ends.Keys.All(partitions.IsAssigned),
                cancellation);
            partitions.Committed(offsets); // So that no automatic commit sends them again.
        }
        finally
        {
            _one.Release();
        }
    }

    private async Task SendAsync(Func<Committer, Task> send, Func<bool> isOwner, CancellationToken cancellation)
    {
        var client = coordinator.Client.Options;
        var startedAt = client.Time.GetTimestamp();
        while (true)
        {
            try
            {
                await send(committer());
                return;
            }
            catch (KafkaException e)
                when (e.Code == ErrorCode.StaleMemberEpoch && client.Time.GetElapsedTime(startedAt) < client.RetryTimeout && isOwner())
            {
                await Task.Delay(client.RetryBackoff, client.Time, cancellation); // The next heartbeat returns the new epoch.
            }
        }
    }
}
