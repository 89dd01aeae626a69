using ActorBroker.Core.Metadata;
using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Replicas;

namespace ActorBroker.Repair;

/// <summary>The source of last resort: empty batches for the offsets whose loss an operator has accepted.</summary>
internal sealed class AcceptedLossSource(PartitionLog log, PartitionImage partition, BrokerId replica, DiskQueue disk) : ILogSource
{
    public bool IsEmpty => !DueAt(replica, partition).Any();

    /// <summary>Returns the faults whose offsets a replica may give up now. A follower waits for a leader that gives up some of them too,
    /// and copies its batches, because the two may not know the same about a lost transaction marker.</summary>
    public static IEnumerable<ReplicaFault> DueAt(BrokerId replica, PartitionImage partition)
    {
        return AcceptedOf(replica).Where(own => replica == partition.Leader
            || !AcceptedOf(partition.Leader).Any(other => new OffsetRange(other.From, other.To).Overlaps(new(own.From, own.To))));

        IEnumerable<ReplicaFault> AcceptedOf(BrokerId broker) =>
            partition.Health.Faults.Where(fault => fault.Is(broker, ReplicaFaultKind.Unrepairable) && fault.IsAccepted);
    }

    public Task<SourceBatches?> ReadAsync(Offset from) => disk.RunAsync(() => DueAt(replica, partition)
        .Select(fault => new OffsetRange(Offset.Max(fault.From, from), fault.To))
        .Where(range => !range.IsEmpty)
        .Select(range => new SourceBatches(range.From, EmptyBatches.For(log, range), range.To))
        .FirstOrDefault());

    public void Dispose()
    {
    }

    public override string ToString() => "accepted loss";
}
