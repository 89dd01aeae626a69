using System.Collections.Immutable;
using ActorBroker.Core.Balancing;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Commands about replicas and leaders.</summary>
public abstract partial record ControllerCommand
{
    /// <summary>A broker proposes ISRs of partitions that it leads (AlterPartition).</summary>
    public sealed record AlterPartition(BrokerId Broker, long BrokerEpoch, ImmutableArray<IsrChange> Partitions) : ControllerCommand
    {
        /// <param name="Error">Of the whole command; then there are no partitions.</param>
        public sealed record Answer(ErrorCode Error, ImmutableArray<IsrResult> Partitions) : ControllerAnswer;
    }

    /// <summary>A broker reports replicas whose storage has failed, or works again. (Kafka's brokers report the directory in a heartbeat,
    /// KIP-858; here the controller need not know the directories.)</summary>
    /// <param name="Losses">Records that its replicas have truncated after unclean elections.</param>
    public sealed record ReportReplicas(
        BrokerId Broker, long BrokerEpoch, ImmutableArray<ReplicaStorage> Replicas, ImmutableArray<LostRange> Losses)
        : ControllerCommand
    {
        public sealed record Answer(ErrorCode Error) : ControllerAnswer;
    }

    /// <param name="Partitions">Default: all; then the answer has only those that changed or failed.</param>
    public sealed record ElectLeaders(ElectionType Type, ImmutableArray<TopicPartition> Partitions = default) : ControllerCommand
    {
        public sealed record Answer(ImmutableArray<PartitionResult> Partitions) : ControllerAnswer;
    }

    /// <summary>Moves replicas (AlterPartitionReassignments). A move is done when the added replicas are in sync.</summary>
    public sealed record AlterReassignments(
        ImmutableArray<Reassignment> Partitions, bool AllowReplicationFactorChange = true) : ControllerCommand
    {
        public sealed record Answer(ImmutableArray<PartitionResult> Partitions) : ControllerAnswer;
    }

    /// <summary>A broker reports the sizes of partitions that it leads, for <see cref="Balance"/>. They are not stored.</summary>
    public sealed record ReportSizes(ImmutableArray<PartitionSize> Partitions) : ControllerCommand
    {
        public sealed record Answer(Verdict Verdict) : ControllerAnswer;
    }

    /// <summary>Starts a balance if the cluster needs one. Only the controller itself issues this command.</summary>
    /// <param name="Dead">Brokers that have been fenced for long.</param>
    public sealed record Balance(ImmutableArray<BrokerId> Dead, ImmutableDictionary<(TopicId, int), long> Sizes) : ControllerCommand
    {
        public sealed record Answer(ImmutableArray<ReplicaMove> Moves) : ControllerAnswer;
    }
}

/// <summary>The size of a leader's log.</summary>
public readonly record struct PartitionSize(TopicId Topic, int Partition, long SizeBytes);

/// <summary>The ISR that a leader proposes, and the epochs of the partition that it knows.</summary>
public sealed record IsrChange(
    TopicId Topic, int Partition, Epoch LeaderEpoch, int PartitionEpoch, ImmutableArray<InSyncReplica> Isr);

/// <param name="Now">The partition after the command; null if there is none.</param>
public sealed record IsrResult(TopicId Topic, int Partition, ErrorCode Error, PartitionImage? Now);

/// <summary>The state of one replica's storage.</summary>
/// <param name="IsOnlyFull">It is offline only because its disk is full, so it can still be read.</param>
public readonly record struct ReplicaStorage(TopicId Topic, int Partition, bool IsOffline, bool IsOnlyFull = false);

/// <summary>Records that a replica has truncated, since the leader from an unclean election does not have them.</summary>
/// <param name="LeaderEpoch">Of that leader.</param>
/// <param name="From">The first lost offset.</param>
/// <param name="To">The end of the replica's log before.</param>
/// <param name="HighWatermark">Of the replica before. It may be too low if the replica was started again.</param>
public readonly record struct LostRange(
    TopicId Topic, int Partition, Epoch LeaderEpoch, Offset From, Offset To, Offset HighWatermark);

public sealed record PartitionResult(TopicPartition Partition, Verdict Verdict);

/// <param name="Replicas">The first one is the preferred leader. Default: cancels the current move.</param>
public sealed record Reassignment(TopicPartition Partition, ImmutableArray<BrokerId> Replicas);

public enum ElectionType : byte
{
    /// <summary>The first replica, if it is in sync.</summary>
    Preferred,

    /// <summary>Any active replica, for a partition without a leader. It may lack records.</summary>
    Unclean,
}
