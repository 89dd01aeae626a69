using System.Collections.Immutable;
using ActorBroker.Core.Balancing;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Commands about replicas and leaders.</summary>
internal abstract partial record ControllerCommand
{
    /// <summary>A broker proposes ISRs of partitions that it leads (AlterPartition).</summary>
    [Message("alter-partition")]
    public sealed record AlterPartition(BrokerId Broker, long BrokerEpoch, ImmutableArray<IsrChange> Partitions) : ControllerCommand
    {
        /// <param name="Error">The error of the whole command. After an error, the answer has no partitions.</param>
        [Message("alter-partition")]
        public sealed record Answer(ErrorCode Error, ImmutableArray<IsrResult> Partitions) : ControllerResponse
        {
            /// <summary>The health of the results' partitions, by their positions in <see cref="Partitions"/>.</summary>
            [Tag(0)]
            public ImmutableArray<IndexedHealth> Health
            {
                get =>
                [
                    .. Partitions.Select((result, at) => new IndexedHealth(at, result.Now?.Health ?? PartitionHealth.Healthy))
                        .Where(each => !each.Health.IsHealthy),
                ];
                init => Partitions = Merged(value, each => each.Index, (now, each) => now with { Health = each.Health });
            }

            /// <summary>Their <see cref="PartitionImage.LossEpoch"/>, by the same positions.</summary>
            [Tag(1)]
            public ImmutableArray<IndexedLossEpoch> LossEpochs
            {
                get =>
                [
                    .. Partitions.Select((result, at) => new IndexedLossEpoch(at, result.Now?.LossEpoch ?? Epoch.None))
                        .Where(each => !each.Epoch.IsNone),
                ];
                init => Partitions = Merged(value, each => each.Index, (now, each) => now with { LossEpoch = each.Epoch });
            }

            private ImmutableArray<IsrResult> Merged<T>(
                ImmutableArray<T> values, Func<T, int> at, Func<PartitionImage, T, PartitionImage> set)
            {
                if (values.IsDefaultOrEmpty) return Partitions;
                var results = Partitions.ToBuilder();
                foreach (var value in values)
                    if (results.ElementAtOrDefault(at(value)) is { Now: { } now } result)
                        results[at(value)] = result with { Now = set(now, value) };
                return results.DrainToImmutable();
            }
        }
    }

    /// <summary>A broker reports replicas whose storage has failed, or works again. (Kafka's brokers report the directory in a heartbeat,
    /// KIP-858; here the controller does not know which directory has a replica.)</summary>
    /// <param name="Losses">The records that the broker's replicas have truncated after unclean elections.</param>
    [Message("report-replicas")]
    public sealed record ReportReplicas(
        BrokerId Broker, long BrokerEpoch, ImmutableArray<ReplicaStorage> Replicas, ImmutableArray<LostRange> Losses)
        : ControllerCommand
    {
        [Tag(0)]
        public ImmutableArray<FaultReport> Faults { get; init; } = [];

        [Tag(1)]
        public ImmutableArray<PositionReport> Positions { get; init; } = [];

        [Message("report-replicas")]
        public sealed record Answer(ErrorCode Error) : ControllerResponse;
    }

    /// <summary>An operator accepts data loss: recorded losses are cleared, unrepairable offsets are skipped, and diverged replicas
    /// truncate their logs.</summary>
    [Message("accept-data-loss")]
    public sealed record AcceptDataLoss(ImmutableArray<TopicPartition> Partitions) : ControllerCommand
    {
        [Message("accept-data-loss")]
        public sealed record Answer(ImmutableArray<PartitionResult> Partitions) : ControllerResponse;
    }

    /// <summary>Elects leaders without the log positions that are late and not required. Only the controller itself issues this
    /// command.</summary>
    [NotSent]
    public sealed record EndLogComparisons : ControllerCommand
    {
        [NotSent]
        public sealed record Answer : ControllerResponse;
    }

    /// <param name="Partitions">The partitions, or default for all. With default, the answer has only the partitions that changed or
    /// failed.</param>
    [Message("elect-leaders")]
    public sealed record ElectLeaders(ElectionType Type, ImmutableArray<TopicPartition> Partitions = default) : ControllerCommand
    {
        [Message("elect-leaders")]
        public sealed record Answer(ImmutableArray<PartitionResult> Partitions) : ControllerResponse;
    }

    /// <summary>Moves replicas (AlterPartitionReassignments). A move is done when the added replicas are in sync.</summary>
    [Message("alter-reassignments")]
    public sealed record AlterReassignments(
        ImmutableArray<Reassignment> Partitions, bool AllowReplicationFactorChange = true) : ControllerCommand
    {
        [Message("alter-reassignments")]
        public sealed record Answer(ImmutableArray<PartitionResult> Partitions) : ControllerResponse;
    }

    /// <summary>A broker reports the sizes of partitions that it leads, for <see cref="Balance"/>. They are not stored.</summary>
    [Message("report-sizes")]
    public sealed record ReportSizes(ImmutableArray<PartitionSize> Partitions) : ControllerCommand
    {
        [Message("report-sizes")]
        public sealed record Answer(ApiResult Result) : ControllerResponse;
    }

    /// <summary>Starts a balance if the cluster needs one. Only the controller itself issues this command.</summary>
    /// <param name="Dead">The brokers that have been fenced for longer than <c>replica.rebalance.dead.broker.ms</c>.</param>
    [NotSent]
    public sealed record Balance(ImmutableArray<BrokerId> Dead, ImmutableDictionary<(TopicId, int), long> Sizes) : ControllerCommand
    {
        [NotSent]
        public sealed record Answer(ImmutableArray<ReplicaMove> Moves) : ControllerResponse;
    }
}

/// <summary>The size of a leader's log.</summary>
internal readonly record struct PartitionSize(TopicId Topic, int Partition, long SizeBytes);

/// <summary>The ISR that a leader proposes, and the epochs of the partition that it knows.</summary>
internal sealed record IsrChange(
    TopicId Topic, int Partition, Epoch LeaderEpoch, int PartitionEpoch, ImmutableArray<InSyncReplica> Isr);

/// <param name="Now">The partition after the command, or null if it does not exist.</param>
internal sealed record IsrResult(
    TopicId Topic, int Partition, ErrorCode Error, [Codec(typeof(IsrResult.PartitionList))] PartitionImage? Now)
{
    /// <summary>On the wire the partition is a list of at most one item.</summary>
    internal static class PartitionList
    {
        public static PartitionImage? Read(ref WireReader wire) =>
            wire.ArrayLength(flexible: true) == 0 ? null : PartitionImage.Read(ref wire);

        public static void Write(WireWriter wire, PartitionImage? partition)
        {
            wire.ArrayLength(partition is null ? 0 : 1, flexible: true);
            partition?.Write(wire);
        }
    }
}

/// <summary>The state of one replica's storage.</summary>
/// <param name="IsOnlyFull">True if the replica is offline only because its disk is full, so it can still be read.</param>
internal readonly record struct ReplicaStorage(TopicId Topic, int Partition, bool IsOffline, bool IsOnlyFull = false)
{
    private const sbyte OnlyFull = 2;

    internal static ReplicaStorage Read(ref WireReader wire)
    {
        var topic = wire.TopicId();
        var partition = wire.Int32();
        var state = wire.Int8();
        return new(topic, partition, IsOffline: state != 0, IsOnlyFull: state == OnlyFull);
    }

    internal void Write(WireWriter wire)
    {
        wire.TopicId(Topic);
        wire.Int32(Partition);
        wire.Int8(IsOnlyFull ? OnlyFull : IsOffline ? (sbyte)1 : (sbyte)0);
    }
}

/// <summary>Records that a replica has truncated, since the leader from an unclean election does not have them.</summary>
/// <param name="LeaderEpoch">The epoch of the leader from the unclean election.</param>
/// <param name="From">The first lost offset.</param>
/// <param name="To">The log end offset of the replica before the truncation.</param>
/// <param name="HighWatermark">The high watermark of the replica before the truncation. It may be too low if the replica has
/// restarted.</param>
internal readonly record struct LostRange(
    TopicId Topic, int Partition, Epoch LeaderEpoch, Offset From, Offset To, Offset HighWatermark);

/// <summary>Replaces the faults of these kinds that the controller has recorded for the sender's replica.</summary>
internal sealed record FaultReport(TopicId Topic, int Partition, ReplicaFaultKind Kinds, ImmutableArray<ReplicaFault> Faults)
{
    /// <summary>Creates the report of a fault that has no offsets.</summary>
    /// <param name="fault">One of <paramref name="kinds"/>, or none to clear them.</param>
    public static FaultReport Of(TopicId topic, int partition, BrokerId replica, ReplicaFaultKind kinds, ReplicaFaultKind fault) =>
        new(topic, partition, kinds, fault == ReplicaFaultKind.None ? [] : [new(replica, fault, Offset.None, Offset.None)]);
}

/// <param name="LeaderEpoch">The leader epoch without a leader in which the log has this position.</param>
internal sealed record PositionReport(TopicId Topic, int Partition, Epoch LeaderEpoch, LogPosition Position);

internal sealed record PartitionResult(TopicPartition Partition, ApiResult Result);

/// <param name="Replicas">The new replicas, the preferred leader first. The default value cancels the current move.</param>
internal sealed record Reassignment(TopicPartition Partition, ImmutableArray<BrokerId> Replicas);

internal enum ElectionType : byte
{
    /// <summary>Elects the first replica, if it is in sync.</summary>
    Preferred,

    /// <summary>Elects the best available log for a partition without a leader. The replica may lack records.</summary>
    Unclean,
}
