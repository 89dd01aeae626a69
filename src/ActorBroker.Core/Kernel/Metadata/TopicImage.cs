using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>One topic and its partitions, in order of their index.</summary>
internal sealed record TopicImage(string Name, TopicId Id, ImmutableArray<PartitionImage> Partitions)
{
    /// <summary>True if the brokers themselves write the topic. Clients may read it, but not change it.</summary>
    public bool IsInternal => IsInternalName(Name);

    public const string ConsumerOffsets = "__consumer_offsets";
    public const string TransactionState = "__transaction_state";
    public const string ShareGroupState = "__share_group_state";

    /// <inheritdoc cref="IsInternal"/>
    public static bool IsInternalName(string name) =>
        name is ConsumerOffsets or TransactionState or ShareGroupState || ScheduledTopic.Is(name);

    public int ReplicationFactor => Partitions.Length == 0 ? 0 : Partitions[0].Replicas.Length;
}

/// <summary>Where a topic's replication factor comes from.</summary>
internal enum ReplicationChoice : sbyte
{
    /// <summary>An earlier release created the topic, or its feature decides the number of replicas.</summary>
    Unknown = 0,

    /// <summary>Nobody chose it, so the topic gets more replicas as the cluster grows.</summary>
    Default = 1,

    /// <summary>A request or <c>default.replication.factor</c> set it.</summary>
    Explicit = 2,
}

/// <summary>The replicas of one partition.</summary>
/// <param name="Replicas">All assigned replicas (AR), the preferred leader first. During a reassignment, the old ones are
/// among them.</param>
/// <param name="Isr">The in-sync replicas. The list is empty after the last replica has left it; that replica is then in
/// <see cref="Elr"/>.</param>
/// <param name="Leader">The leader, or <see cref="BrokerId.None"/> if no replica may lead.</param>
/// <param name="PartitionEpoch">A number that grows with each change of this record.</param>
[BrokerStructure]
internal sealed partial record PartitionImage(
    int Index, ImmutableArray<BrokerId> Replicas, ImmutableArray<BrokerId> Isr, BrokerId Leader, Epoch LeaderEpoch,
    int PartitionEpoch)
{
    /// <summary>The eligible leader replicas (KIP-966). They are not in sync, but have all committed records, because the ISR has been
    /// smaller than <c>min.insync.replicas</c> since they left it. The list is empty while the ISR is large enough.</summary>
    public ImmutableArray<BrokerId> Elr { get; init; } = [];

    /// <summary>Replicas that a reassignment adds.</summary>
    public ImmutableArray<BrokerId> Adding { get; init; } = [];

    /// <summary>Replicas that a reassignment removes when all of <see cref="Adding"/> are in the ISR.</summary>
    public ImmutableArray<BrokerId> Removing { get; init; } = [];

    /// <summary>The last leader of a partition that has no leader now, and otherwise none.</summary>
    public BrokerId LastLeader { get; init; } = BrokerId.None;

    /// <summary>Replicas whose storage has failed or is full, until their broker reports otherwise or registers again. They are not in
    /// sync and can't lead.</summary>
    public ImmutableArray<BrokerId> Offline { get; init; } = [];

    /// <summary>The leader epoch in which committed records were last given up, by an unclean election or by a diverged replica whose loss
    /// an operator had accepted. It is none if that has never happened. See <see cref="MayHaveRevoked"/>.</summary>
    public Epoch UncleanEpoch { get; init; } = Epoch.None;

    /// <summary>The last leader epoch that began with a <see cref="DataLoss"/>, or none. Unlike the loss, it stays after an operator has
    /// accepted that. Events carry it as <see cref="IndexedLossEpoch"/>.</summary>
    [NotSent]
    public Epoch LossEpoch { get; init; } = Epoch.None;

    /// <summary>Faults, log positions and data loss. Events carry it as <see cref="IndexedHealth"/>.</summary>
    [NotSent]
    public PartitionHealth Health { get; init; } = PartitionHealth.Healthy;

    /// <summary>True if no replica is known to have all committed records, so that the controller must compare the logs.</summary>
    public bool NeedsLogComparison => Isr.IsEmpty && Elr.IsEmpty;

    /// <summary>The replicas that were the last to be in sync or eligible. It has a meaning only with
    /// <see cref="NeedsLogComparison"/>.</summary>
    public ImmutableArray<BrokerId> LastKnownElr =>
        !Health.LastKnownElr.IsEmpty ? Health.LastKnownElr : Replicas.Contains(LastLeader) ? [LastLeader] : [];

    /// <summary>True if the partition refuses records with acks=all: it has no leader, or fewer in-sync replicas than
    /// <c>min.insync.replicas</c>.</summary>
    public bool IsUnwritable => Leader.IsNone || !Elr.IsEmpty;

    /// <summary>True if committed records of this epoch may no longer be the partition's. Those that the leader lacks are lost, so a
    /// replica's high watermark does not vouch for them, and a follower discards them.</summary>
    public bool MayHaveRevoked(Epoch epoch) => epoch < UncleanEpoch;

    public bool IsMoving => !Adding.IsEmpty || !Removing.IsEmpty;

    /// <summary>The replicas when the current reassignment is done.</summary>
    public ImmutableArray<BrokerId> Target => Replicas.RemoveRange(Removing);

    /// <summary>True if no other replica is in sync, and this replica leads or could be elected.</summary>
    public bool DependsOn(BrokerId replica) =>
        Isr.IsEmpty ? Elr.IsEmpty || Elr.Contains(replica) : Isr is [var only] && only == replica;
}

/// <summary>A replica that a leader proposes for the ISR.</summary>
/// <param name="BrokerEpoch">The broker's epoch when the replica last fetched (KIP-903), because a broker that has restarted since may have
/// lost records. The controller does not check the value -1, which means unknown.</param>
internal readonly record struct InSyncReplica(BrokerId Broker, long BrokerEpoch);
