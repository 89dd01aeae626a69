using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>Finds offsets by timestamp (ListOffsets) and by leader epoch (OffsetForLeaderEpoch) in one replica.</summary>
internal sealed class OffsetLookup(ReplicaEnvironment environment, LocalReplica replica, ReplicaDisk disk)
{
    /// <summary>Timestamps with a special meaning in ListOffsets.</summary>
    private const long Latest = -1, Earliest = -2, MaxTimestamp = -3, EarliestLocal = -4;

    /// <summary>The log is not kept in a field, because it may move to another directory.</summary>
    private PartitionLog PartitionLog => disk.PartitionLog!;

    /// <param name="asker">Receives a <see cref="Replica.OffsetFound"/>.</param>
    public void Find(ReplicaState state, Replica.FindOffset find, IActorRef asker)
    {
        var error = state.CheckRead(find.KnownEpoch, find.MayReadFollower);
        if (error != ErrorCode.None)
        {
            asker.Tell(Replica.OffsetFound.Refused(error), replica.Actor);
            return;
        }
        var end = find.ToLogEnd ? state.LogEnd : find.OnlyCommitted
            ? PartitionLog.LastStableOffset(state.HighWatermark) : state.HighWatermark;
        var latestError = find.ToLogEnd ? ErrorCode.None : state.CheckLatestOffset();
        if (find.Timestamp is >= 0 or MaxTimestamp)
        {
            // The search may read from the disk.
            var log = PartitionLog;
            disk.Read(() => asker.Tell(Search(log, find.Timestamp, end, latestError), replica.Actor));
            return;
        }
        asker.Tell(
            find.Timestamp switch
            {
                Latest when latestError != ErrorCode.None => Replica.OffsetFound.Refused(latestError),
                Latest => new(ErrorCode.None, end, -1, PartitionLog.Epochs.Latest),
                Earliest or EarliestLocal => new(ErrorCode.None, state.LogStart, -1, PartitionLog.Epochs.At(state.LogStart)),
                // The other timestamps ask for offsets in tiered storage, which does not exist here.
                _ => new(ErrorCode.None, Offset.None, -1, Epoch.None),
            }, replica.Actor);
    }

    public Replica.EpochEndFound Find(ReplicaState state, Replica.FindEpochEnd find)
    {
        var error = state.CheckRead(find.KnownEpoch);
        return new(error, error == ErrorCode.None ? PartitionLog.EndOffsetForEpoch(find.Epoch) : EpochEnd.Unknown);
    }

    public Replica.LogDescribed Describe(ReplicaState state, Replica.DescribeLog describe)
    {
        var error = state.CheckRead(describe.KnownEpoch);
        if (error != ErrorCode.None) return new(error);
        return new(error, PartitionLog.LogStartOffset, PartitionLog.LogEndOffset, PartitionLog.SizeBytes);
    }

    /// <param name="latestError">The error if there is no such record before <paramref name="upTo"/>.</param>
    private Replica.OffsetFound Search(PartitionLog log, long timestamp, Offset upTo, ErrorCode latestError)
    {
        try
        {
            var found = timestamp == MaxTimestamp ? log.RecordWithMaxTimestamp() : log.OffsetForTimestamp(timestamp);
            return found is { } record && record.Offset < upTo
                ? new(ErrorCode.None, record.Offset, record.TimestampMs, record.LeaderEpoch)
                : Replica.OffsetFound.Refused(latestError);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) || e is ObjectDisposedException)
        {
            // The log has moved or stopped during the search, so its disk has not failed. Clients retry.
            if (log.IsClosed) return Replica.OffsetFound.Refused(ErrorCode.NotLeaderOrFollower);
            Log.ReadFailed(environment.Log, e, replica.Partition, Offset.None);
            replica.Actor.Tell(new Replica.StorageFailed(e), ActorRefs.NoSender);
            return Replica.OffsetFound.Refused(ErrorCode.KafkaStorageError);
        }
    }
}
