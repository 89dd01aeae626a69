using ActorBroker.Protocol;

namespace ActorBroker.Client.Consuming;

/// <summary>Commits offsets with one request at a time, so that an older commit never replaces a newer one.</summary>
/// <param name="committer">Returns the member at the time of the request.</param>
internal sealed class OffsetCommits(GroupCoordinator coordinator, ConsumerPartitions partitions, Func<Committer> committer)
{
    private readonly SemaphoreSlim _one = new(1, 1);

    /// <param name="choose">Returns the offset to commit for a partition, or None to skip the partition.</param>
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
                // The new owner of a lost partition may have committed a later offset.
                isOwner: () => !offsets.Keys.Except(partitions.All).Any(),
                cancellation);
            partitions.Committed(offsets);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>Commits offsets as part of the transaction that contains the results of their records.</summary>
    /// <exception cref="KafkaException">Another member may have processed these records too
    /// (<see cref="ErrorCode.StaleMemberEpoch"/>).</exception>
    public async Task CommitAsync(
        Transaction transaction, IReadOnlyDictionary<AssignedPartition, Offset> ends, CancellationToken cancellation)
    {
        var offsets = ends.ToDictionary(end => end.Key.Id, end => end.Value);
        await _one.WaitAsync(cancellation);
        try
        {
            await SendAsync(
                // This check must follow the read of the epoch, because a member that has joined again has a new epoch.
                member => ends.Keys.All(partitions.IsAssigned)
                    ? transaction.CommitOffsetsAsync(coordinator, member, offsets, partitions.EpochBefore, cancellation)
                    : throw new KafkaException(ErrorCode.StaleMemberEpoch, "The records are now assigned to another group member"),
                isOwner: () => ends.Keys.All(partitions.IsAssigned),
                cancellation);
            partitions.Committed(offsets); // This keeps an automatic commit from sending the offsets again.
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
