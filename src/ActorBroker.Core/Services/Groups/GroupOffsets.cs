using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups;

/// <summary>The offsets that a group has committed. The caller checks which clients may change them.</summary>
internal sealed class GroupOffsets(GroupContext context)
{
    /// <summary>Without <c>offsets.retention.minutes</c>, an offset stays at least as long as in Kafka.</summary>
    private static readonly TimeSpan MinRetention = TimeSpan.FromDays(7);

    private readonly Dictionary<TopicPartition, CommittedOffset> _committed = [];

    /// <summary>The number of commits that are being appended, for each partition.</summary>
    private readonly Dictionary<TopicPartition, int> _appending = [];

    private bool _hadOffsets;

    public IReadOnlyDictionary<TopicPartition, CommittedOffset> Committed => _committed;

    /// <summary>Partitions whose offset is in the log above the high watermark, so that another leader may not have it.</summary>
    public HashSet<TopicPartition> Unstable { get; } = [];

    /// <summary>The estimated memory of the committed offsets, and of what the commits that are being appended will add.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Offsets of open transactions.</summary>
    public PendingOffsets Pending { get; } = new();

    /// <summary>True if the group has never had an offset. A group whose last offset was deleted stays until it is deleted or expires, as
    /// in Kafka.</summary>
    public bool WereNeverUsed => !_hadOffsets && _committed.Count == 0 && _appending.Count == 0 && Pending.IsEmpty;

    /// <summary>True if a change of the coordinator, a commit that is being appended, or the end of a transaction can't change the
    /// partition's committed offset.</summary>
    public bool IsStable(TopicPartition partition) =>
        !Unstable.Contains(partition) && !_appending.ContainsKey(partition) && !Pending.Has(partition);

    public void Restore(StoredGroup stored)
    {
        foreach (var (partition, offset) in stored.Offsets) Set(partition, offset);
        Unstable.UnionWith(stored.Unstable);
        Pending.Restore(stored.Pending);
    }

    /// <summary>Applies or drops the producer's pending offsets, when the marker of its transaction is in the log.</summary>
    public void EndTransaction(long producerId, bool commits)
    {
        foreach (var (partition, offset) in Pending.Take(producerId))
            if (commits) Set(partition, offset);
    }

    /// <summary>Returns how much memory a commit adds. The offsets of a transaction replace none until it ends.</summary>
    public long GrowthOf(GroupInput.CommitOffsets commit)
    {
        var bytes = 0L;
        foreach (var each in commit.Commits)
        {
            var replaced = commit.Transaction is null ? SizeOf(each.Partition) : 0;
            if (Fits(each)) bytes += Math.Max(0, GroupSize.OfOffset(each.Partition, each.Metadata ?? "") - replaced);
        }
        return bytes;
    }

    public void Commit(GroupInput.CommitOffsets commit)
    {
        ImmutableArray<ErrorCode> results =
            [.. commit.Commits.Select(each => Fits(each) ? ErrorCode.None : ErrorCode.OffsetMetadataTooLarge)];
        ImmutableArray<OffsetsRecord.OffsetCommitted> accepted =
        [
            .. commit.Commits.Where(Fits).Select(each => new OffsetsRecord.OffsetCommitted(context.GroupId, each.Partition,
                new(each.Offset, each.LeaderEpoch, each.Metadata ?? "", context.Now, context.Now + commit.Retention))),
        ];
        if (accepted.IsEmpty)
        {
            context.Reply(commit.ReplyTo, new GroupReply.Committed(ErrorCode.None, results));
            return;
        }
        foreach (var each in accepted) _appending[each.Partition] = _appending.GetValueOrDefault(each.Partition) + 1;
        var growth = GrowthOf(commit);
        SizeBytes += growth;
        context.Append(
            [.. accepted],
            error =>
            {
                SizeBytes -= growth;
                Appended(accepted, error, commit.Transaction);
                context.Reply(commit.ReplyTo, new GroupReply.Committed(
                    ErrorCode.None, [.. results.Select(result => result is ErrorCode.None ? error : result)]));
            },
            tooLarge: ErrorCode.InvalidCommitOffsetSize, commit.Transaction);
    }

    /// <summary>Deletes offsets for an administrator, except those of topics to which members subscribe.</summary>
    public void Delete(GroupInput.DeleteOffsets delete, Subscriptions subscriptions)
    {
        ImmutableArray<ErrorCode> results = [.. delete.Partitions.Select(ResultOf)];
        ImmutableArray<TopicPartition> found =
            [.. delete.Partitions.Where(each => ResultOf(each) is ErrorCode.None && Has(each)).Distinct()];
        if (found.IsEmpty) Reply(ErrorCode.None);
        else Delete(found, Reply);

        ErrorCode ResultOf(TopicPartition partition) =>
            subscriptions.Include(partition.Topic) ? ErrorCode.GroupSubscribedToTopic : ErrorCode.None;

        void Reply(ErrorCode error) => context.Reply(
            delete.ReplyTo, new GroupReply.OffsetsDeleted(error, error is ErrorCode.None ? results : []));
    }

    public void DeleteTopics(ImmutableArray<string> topics) => Delete([.. Partitions.Where(each => topics.Contains(each.Topic))]);

    public void Delete(ImmutableArray<TopicPartition> partitions)
    {
        if (!partitions.IsEmpty) Delete(partitions, static _ => { });
    }

    /// <summary>Returns the tombstones for all offsets.</summary>
    public ImmutableArray<OffsetsRecord> Tombstones() => Tombstones(Partitions);

    /// <summary>Moves the offsets that point into lost records back, so that the group receives the records that reuse them.</summary>
    /// <remarks>The report is repeated, so an offset that is being changed, or an append that fails, needs no retry here.</remarks>
    public void Rewind(ILookup<TopicIdPartition, LogEndAfterLoss> ends)
    {
        ImmutableArray<OffsetsRecord.OffsetCommitted> rewound =
        [
            .. from each in _committed
               let topic = context.Metadata.Topic(each.Key.Topic)
               where topic is not null && IsStable(each.Key)
               from end in ends[new(topic.Id, each.Key.Partition)].Where(end => IsLost(each.Value, end)).Take(1)
               let offset = each.Value with { Offset = end.ResumeAt, LeaderEpoch = Epoch.None, CommittedAt = context.Now }
               select new OffsetsRecord.OffsetCommitted(context.GroupId, each.Key, offset),
        ];
        if (rewound.IsEmpty) return;
        foreach (var each in rewound) _appending[each.Partition] = 1;
        context.Append([.. rewound], error => Appended(rewound, error, transaction: null));

        // The time decides only if the epoch can't, because this broker's clock may have been set since the commit.
        bool IsLost(CommittedOffset offset, LogEndAfterLoss end) => offset.Offset > end.End && offset.LeaderEpoch < end.LeaderEpoch
            && offset.CommittedAt < context.Now - TimeSpan.FromMilliseconds(end.AgeMs);
    }

    /// <summary>Returns the partitions whose offsets have expired: for <c>offsets.retention.minutes</c>, the group has had no members and
    /// no commit for them. Without that setting, an offset also stays until the log starts after it. The group would have to reset such an
    /// offset anyway, so its expiry can't make the group skip or repeat records.</summary>
    /// <remarks>A group with members keeps all offsets. With KIP-211, it would lose those of topics to which it no longer
    /// subscribes.</remarks>
    public ImmutableArray<TopicPartition> Expired(Membership membership, IReadOnlyDictionary<TopicIdPartition, Offset> logStarts)
    {
        if (membership.HasMembers) return [];
        return [.. _committed.Where(each => !_appending.ContainsKey(each.Key) && !Pending.Has(each.Key) && IsExpired(each.Key, each.Value))
            .Select(each => each.Key)];

        bool IsExpired(TopicPartition partition, CommittedOffset offset)
        {
            // Consumers that assign partitions themselves commit to an empty group.
            var unusedSince = membership.StateChangedAt > offset.CommittedAt ? membership.StateChangedAt.Value : offset.CommittedAt;
            if ((offset.ExpiresAt ?? unusedSince + context.Settings.OffsetsRetention) is { } chosen) return context.Now >= chosen;
            return context.Now >= unusedSince + MinRetention && (context.Metadata.Topic(partition.Topic) is not { } topic
                || offset.Offset < logStarts.GetValueOrDefault(new(topic.Id, partition.Partition)));
        }
    }

    /// <summary>The partitions for which the log may have an offset.</summary>
    private IEnumerable<TopicPartition> Partitions => _committed.Keys.Union(_appending.Keys).Union(Pending.Partitions);

    private bool Has(TopicPartition partition) =>
        _committed.ContainsKey(partition) || _appending.ContainsKey(partition) || Pending.Has(partition);

    private long SizeOf(TopicPartition partition) =>
        _committed.TryGetValue(partition, out var offset) ? GroupSize.OfOffset(partition, offset.Metadata) : 0;

    private bool Fits(OffsetToCommit commit) => (commit.Metadata?.Length ?? 0) <= context.Settings.MaxOffsetMetadataBytes;

    private void Appended(ImmutableArray<OffsetsRecord.OffsetCommitted> commits, ErrorCode error, OffsetTransaction? transaction)
    {
        foreach (var (_, partition, offset) in commits)
        {
            if (--_appending[partition] == 0) _appending.Remove(partition);
            if (error is not ErrorCode.None) continue;
            if (transaction is not null) Pending.Add(transaction.Producer.Id, partition, offset);
            else Set(partition, offset);
        }
        if (error is ErrorCode.None && transaction is not null) context.JoinTransaction(transaction.Producer.Id);
    }

    private void Set(TopicPartition partition, CommittedOffset offset)
    {
        SizeBytes += GroupSize.OfOffset(partition, offset.Metadata) - SizeOf(partition);
        _committed[partition] = offset;
        Unstable.Remove(partition);
        Pending.Replace(partition, offset);
    }

    private void Delete(ImmutableArray<TopicPartition> partitions, Action<ErrorCode> then) =>
        context.Append(Tombstones(partitions), error =>
        {
            foreach (var partition in error is ErrorCode.None ? partitions : [])
            {
                _hadOffsets = true;
                SizeBytes -= SizeOf(partition);
                _committed.Remove(partition);
                Pending.Remove(partition);
            }
            then(error);
        });

    private ImmutableArray<OffsetsRecord> Tombstones(IEnumerable<TopicPartition> partitions) =>
        [.. partitions.Select(each => new OffsetsRecord.OffsetDeleted(context.GroupId, each))];
}
