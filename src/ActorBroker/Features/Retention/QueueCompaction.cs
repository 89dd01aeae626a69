using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Queues;
using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Retention;

/// <summary>Tells the logs of queues on this broker which records the log cleaner may remove. Not thread-safe.</summary>
internal sealed class QueueCompaction(BrokerId self)
{
    /// <summary>The logs whose <see cref="CompactionProgress.Finished"/> is set.</summary>
    private List<PartitionLog> _pinned = [];

    public static FinishedRecords RecordsOf(QueueProgress progress, QueueSettings settings) => new(
        progress.Start, [.. progress.Ranges.Select(RangeOf)], progress.Epoch,
        (in RecordView record) => QueuePriorities.LevelOf(record, settings));

    /// <summary>Returns whether the offsets of the progress refer to the records of this replica. A replica that is not in sync may have
    /// other records there, which are the only copies of committed messages if the leader has lost them.</summary>
    public static bool Applies(QueueProgress progress, BrokerId replica, PartitionImage? partition) =>
        partition is not null && partition.LeaderEpoch >= progress.Epoch && partition.Isr.Contains(replica);

    /// <summary>Replaces the result of the previous check.</summary>
    public void Update(IEnumerable<PartitionLog> logs, FinishedMessages finished, MetadataImage image)
    {
        List<PartitionLog> pinned = [];
        foreach (var log in logs)
        {
            if (finished.Of(log.TopicId, log.HighWatermark) is not { } progress) continue;
            if (image.Queue(log.Partition.Topic) is not { } queue || queue.Id != log.TopicId) continue;
            if (!Applies(progress, self, image.Partition(log.Partition))) continue;
            log.Compaction.Finished = RecordsOf(progress, queue.Settings);
            pinned.Add(log);
        }

        foreach (var log in _pinned.Except(pinned)) log.Compaction.Finished = null;
        _pinned = pinned;
    }

    /// <summary>Withdraws the result of the previous check, which does not know the groups that have committed offsets since.</summary>
    public void Clear()
    {
        foreach (var log in _pinned) log.Compaction.Finished = null;
        _pinned = [];
    }

    private static FinishedRange RangeOf(StoredRange range) =>
        new(new(range.First, range.Last + 1), range.State is DeliveryState.Passed ? checked((byte)range.Deliveries) : (byte)0);
}
