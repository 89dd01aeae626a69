using ActorBroker.Core.Metadata;
using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Replicas;

namespace ActorBroker.Repair;

/// <summary>The source of last resort: empty batches for the offsets whose loss an operator has accepted.</summary>
internal sealed class AcceptedLossSource(PartitionLog log, PartitionImage partition, BrokerId replica, DiskQueue disk) : ILogSource
{
    public bool IsEmpty => !Accepted.Any();

    private IEnumerable<ReplicaFault> Accepted =>
        partition.Health.Faults.Where(fault => fault.Is(replica, ReplicaFaultKind.Unrepairable) && fault.IsAccepted);

    public Task<SourceBatches?> ReadAsync(Offset from) => disk.RunAsync(() => Accepted
        .Select(fault => new OffsetRange(Offset.Max(fault.From, from), fault.To))
        .Where(range => !range.IsEmpty)
        .Select(range => new SourceBatches(range.From, EmptyBatches.For(log, range), range.To))
        .FirstOrDefault());

    public void Dispose()
    {
    }

    public override string ToString() => "accepted loss";
}
