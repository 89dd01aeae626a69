using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Replicas;

/// <summary>
/// The messages of a replica's actor, besides <see cref="AppendRequest"/>, <see cref="ReadRequest"/> and
/// <see cref="Fetching.FetchedPartition"/>.
/// </summary>
internal static class Replica
{
    /// <summary>Opens the log if it is not open, and sets the role and configs. It is the first message to a replica, and is sent again
    /// after each change. The answer is <see cref="Assigned"/>.</summary>
    public sealed record Assign(
        TopicPartition Partition, TopicId Topic, PartitionImage Image, LogConfig Log, TopicRecordRules Rules, InSyncMinimum MinInSync)
    {
        public ReplicaThrottle Throttle { get; init; }

        public ReplicaId Id => new(Topic, Partition.Partition);
    }

    /// <summary>The log is open and the replica has its role, or the disk has failed.</summary>
    public sealed record Assigned(ReplicaId Replica);

    /// <summary>Applies retention, and flushes what is due.</summary>
    public sealed record Maintain
    {
        public static readonly Maintain Instance = new();

        /// <summary>The response to <see cref="RecordsExpired"/>, or null for the periodic maintenance.</summary>
        public RetentionRelease? Release { get; init; }
    }

    /// <summary>A leader asks <see cref="LocalReplicas.Releaser"/> which of its expired records it may delete.</summary>
    /// <param name="HasDeadLetters">True if the log belongs to a dead-letter topic.</param>
    public sealed record RecordsExpired(TopicIdPartition Log, bool HasDeadLetters);

    /// <param name="Below">Nothing needs the records below this offset.</param>
    /// <param name="Holder">What needs the next record, for example <c>sink 'archive'</c>.</param>
    public sealed record RetentionRelease(Offset Below, string Holder);

    /// <summary>The replica's latest ISR proposal, which can take effect after its actor has failed. The actor sends it to the supervisor,
    /// which passes it on to the next actor.</summary>
    public sealed record LastProposal(IsrProposal Proposal);

    /// <summary>Asks the supervisor to replace the replica's actor, whose log went offline because a file was in use.</summary>
    public sealed record Reopen
    {
        public static readonly Reopen Instance = new();
    }

    /// <summary>The replica's data directory has become full, or has room again.</summary>
    public sealed record FreeSpaceChanged
    {
        public static readonly FreeSpaceChanged Instance = new();
    }

    /// <summary>A read has failed, maybe because the disk has failed.</summary>
    public sealed record StorageFailed(Exception Cause);

    /// <summary>A reader or the scrubber has found corruption.</summary>
    /// <param name="At">An offset to verify, or none if the log's damage has the offsets already.</param>
    public sealed record CorruptionFound(Offset At);

    /// <summary>A producer's batch has been rejected permanently, so the producer won't send it again.</summary>
    public sealed record BatchRejected(Protocol.Records.RecordBatchHeader Header);

    /// <summary>Lends the log to a step of its repair. The answer is <see cref="RepairStepDone"/>.</summary>
    public sealed record RepairStep(PartitionLog Log, Func<bool> Work);

    /// <param name="Succeeded">False if the work has failed, or this actor does not have the log.</param>
    public sealed record RepairStepDone(bool Succeeded);

    /// <summary>No replica that could be reached has these offsets.</summary>
    public sealed record Unrepairable(ImmutableArray<OffsetRange> Ranges);

    /// <summary>A leader checks which followers are in sync.</summary>
    public sealed record CheckInSync
    {
        public static readonly CheckInSync Instance = new();
    }

    /// <summary>Finds the first record with this timestamp or a later timestamp. The answer is <see cref="OffsetFound"/>.</summary>
    /// <param name="Timestamp">A timestamp in milliseconds, or one of the negative numbers of ListOffsets.</param>
    public sealed record FindOffset(long Timestamp, Epoch KnownEpoch, bool OnlyCommitted)
    {
        /// <summary>True if the search includes records that are not committed.</summary>
        public bool ToLogEnd { get; init; }

        /// <summary>True if a follower may answer.</summary>
        public bool MayReadFollower { get; init; }
    }

    public sealed record OffsetFound(ErrorCode Error, Offset Offset, long TimestampMs, Epoch Epoch)
    {
        public static OffsetFound Refused(ErrorCode error) => new(error, Offset.None, -1, Epoch.None);
    }

    /// <summary>Finds where the records of a leader epoch end. The answer is <see cref="EpochEndFound"/>.</summary>
    public sealed record FindEpochEnd(Epoch Epoch, Epoch KnownEpoch);

    public sealed record EpochEndFound(ErrorCode Error, EpochEnd End)
    {
        public static readonly EpochEndFound NotOpen = new(ErrorCode.KafkaStorageError, EpochEnd.Unknown);
    }

    /// <summary>Deletes the records before <paramref name="Before"/>. None means all committed records. The answer is
    /// <see cref="RecordsDeleted"/>.</summary>
    public sealed record DeleteRecords(Offset Before)
    {
        /// <summary>If set, records of later leader epochs stay. <see cref="Before"/> then refers to the log as it was in this epoch, and
        /// new records may have reused its offsets after an unclean election or a power cut.</summary>
        public Epoch LastEpoch { get; init; } = Epoch.None;

        /// <summary>If set, the answer waits this long for the followers. Otherwise a change of leaders may undo the deletion.</summary>
        public TimeSpan? Timeout { get; init; }
    }

    public sealed record RecordsDeleted(ErrorCode Error, Offset LogStart);

    /// <summary>Asks a leader for the extent of its log. The answer is <see cref="LogDescribed"/>.</summary>
    public sealed record DescribeLog(Epoch KnownEpoch);

    /// <param name="End">The log end, which may not be committed yet.</param>
    public sealed record LogDescribed(ErrorCode Error, Offset Start = default, Offset End = default, long SizeBytes = 0);

    /// <summary>Asks for the producers of the log. The answer is <see cref="ProducersDescribed"/>.</summary>
    public sealed record DescribeProducers
    {
        public static readonly DescribeProducers Instance = new();
    }

    public sealed record ProducersDescribed(ErrorCode Error, IReadOnlyList<ProducerSnapshotEntry> Producers);

    /// <summary>Replaces segments of the log with a compacted segment. The answer is <see cref="SegmentsReplaced"/>.</summary>
    public sealed record ReplaceSegments(CompactedSegment By);

    /// <param name="Succeeded">False if the log has changed or failed, or this actor does not have it.</param>
    public sealed record SegmentsReplaced(CompactedSegment By, bool Succeeded);

    /// <summary>Replaces the log with its copy in another data directory. The answer is <see cref="LogSwitched"/>.</summary>
    public sealed record SwitchLog(ILogMove Move);

    /// <param name="IsDone">True if the log has moved. False without a failure means that the replica can't switch now.</param>
    public sealed record LogSwitched(ILogMove Move, bool IsDone, Exception? Failure = null);

    /// <summary>The broker has lost its lease, so other brokers may lead instead. Clients must not wait here.</summary>
    public sealed record EndDelayedRequests
    {
        public static readonly EndDelayedRequests Instance = new();
    }

    /// <summary>Closes the log and stops. The answer is <see cref="Stopped"/>.</summary>
    /// <param name="Delete">True if the files are deleted too.</param>
    public sealed record Stop(ReplicaId Replica, bool Delete);

    public sealed record Stopped(ReplicaId Replica);
}

/// <summary>One partition's replica on this broker.</summary>
internal readonly record struct ReplicaId(TopicId Topic, int Partition)
{
    /// <summary>Returns the entity id in cluster sharding.</summary>
    public override string ToString() => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Topic}-{Partition}");
}
