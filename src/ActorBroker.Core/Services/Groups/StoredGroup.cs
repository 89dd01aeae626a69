using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups;

/// <summary>The groups of a partition of <c>__consumer_offsets</c>, rebuilt from all its records.</summary>
internal sealed class StoredGroups
{
    private readonly Dictionary<string, StoredGroup> _groups = [];
    private readonly Dictionary<long, HashSet<string>> _transactions = [];

    /// <summary>The groups with offsets in the open transaction of each producer.</summary>
    public IReadOnlyDictionary<long, HashSet<string>> Transactions => _transactions;

    public IReadOnlyCollection<StoredGroup> Groups => _groups.Values;

    /// <inheritdoc cref="StoredGroup.Apply"/>
    public void Apply(OffsetsRecord record, bool isCommitted = true)
    {
        var group = GetOrAdd(record.Group);
        group.Apply(record, isCommitted);
        if (group.IsEmpty) _groups.Remove(record.Group);
    }

    /// <summary>Applies an offset that counts only if the producer commits its transaction.</summary>
    public void ApplyPending(OffsetsRecord.OffsetCommitted record, long producerId)
    {
        GetOrAdd(record.Group).Pending.Add(producerId, record.Partition, record.Offset);
        if (!_transactions.TryGetValue(producerId, out var groups)) _transactions.Add(producerId, groups = []);
        groups.Add(record.Group);
    }

    public void EndTransaction(long producerId, bool commits, bool isCommitted)
    {
        if (!_transactions.Remove(producerId, out var groups)) return;
        foreach (var name in groups)
        {
            if (!_groups.TryGetValue(name, out var group)) continue;
            group.EndTransaction(producerId, commits, isCommitted);
            if (group.IsEmpty) _groups.Remove(name);
        }
    }

    private StoredGroup GetOrAdd(string name)
    {
        if (!_groups.TryGetValue(name, out var group)) _groups.Add(name, group = new StoredGroup(name));
        return group;
    }

    /// <summary>Notes that the high watermark has passed all applied records.</summary>
    public void MarkCommitted()
    {
        foreach (var group in _groups.Values) group.MarkCommitted();
    }
}

/// <summary>What the records of one group say: its members and its last offsets.</summary>
internal sealed class StoredGroup(string group)
{
    private readonly Dictionary<TopicPartition, CommittedOffset> _offsets = [];
    private readonly HashSet<TopicPartition> _unstable = [];

    public string Group { get; } = group;

    /// <summary>The record of the classic protocol, or null if the group has none, for example because it has only offsets.</summary>
    public GroupMetadata? Metadata { get; private set; }

    public IReadOnlyDictionary<TopicPartition, CommittedOffset> Offsets => _offsets;

    /// <summary>Partitions whose last offset is above the high watermark, so that another leader may not have it.</summary>
    public IReadOnlySet<TopicPartition> Unstable => _unstable;

    /// <summary>Offsets of open transactions.</summary>
    public PendingOffsets Pending { get; } = new();

    /// <summary>The KIP-848 members, or null if the group does not use that protocol.</summary>
    public StoredConsumers? Consumers { get; private set; }

    /// <summary>The epoch of a share group, or null for any other group.</summary>
    public int? ShareEpoch { get; private set; }

    /// <summary>The last rebalances, oldest first.</summary>
    public ImmutableArray<Rebalance> History { get; private set; } = [];

    /// <summary>True if the last record of the group's membership is above the high watermark.</summary>
    public bool IsMetadataUnstable { get; private set; }

    internal bool IsEmpty =>
        Metadata is null && Consumers is null && ShareEpoch is null && _offsets.Count == 0 && History.IsEmpty && Pending.IsEmpty;

    /// <summary>Applies the next record, in the order of the log.</summary>
    /// <param name="isCommitted">True if the record is below the high watermark.</param>
    public void Apply(OffsetsRecord record, bool isCommitted = true)
    {
        switch (record)
        {
            case OffsetsRecord.OffsetCommitted committed:
                _offsets[committed.Partition] = committed.Offset;
                Pending.Replace(committed.Partition, committed.Offset);
                Mark(committed.Partition, isCommitted);
                break;
            case OffsetsRecord.OffsetDeleted deleted:
                _offsets.Remove(deleted.Partition);
                Pending.Remove(deleted.Partition);
                Mark(deleted.Partition, isCommitted);
                break;
            case OffsetsRecord.GroupStored stored:
                Metadata = stored.Metadata;
                Consumers = null;
                IsMetadataUnstable = !isCommitted;
                break;
            case OffsetsRecord.GroupDeleted:
                Metadata = null;
                IsMetadataUnstable = !isCommitted;
                break;
            case OffsetsRecord.ShareGroupStored stored:
                ShareEpoch = stored.Epoch;
                IsMetadataUnstable = !isCommitted;
                break;
            case OffsetsRecord.ShareGroupDeleted:
                ShareEpoch = null;
                IsMetadataUnstable = !isCommitted;
                break;
            case OffsetsRecord.HistoryStored stored: History = stored.Rebalances; break;
            case OffsetsRecord.HistoryDeleted: History = []; break;
            default:
                Consumers ??= new StoredConsumers();
                Consumers.Apply(record);
                if (Consumers.IsEmpty) Consumers = null;
                IsMetadataUnstable = !isCommitted;
                break;
        }
    }

    public void EndTransaction(long producerId, bool commits, bool isCommitted)
    {
        foreach (var (partition, offset) in Pending.Take(producerId))
            if (commits) Apply(new OffsetsRecord.OffsetCommitted(Group, partition, offset), isCommitted);
    }

    internal void MarkCommitted()
    {
        _unstable.Clear();
        IsMetadataUnstable = false;
    }

    private void Mark(TopicPartition partition, bool isCommitted)
    {
        if (isCommitted) _unstable.Remove(partition);
        else _unstable.Add(partition);
    }
}
