using ActorBroker.Core.Metadata;

namespace ActorBroker.Replicas;

/// <summary>Counts how often replicas have left and entered the ISRs of the partitions that this broker leads. Thread-safe.</summary>
internal sealed class IsrChanges
{
    private long _shrinks;
    private long _expands;

    public long Shrinks => Volatile.Read(ref _shrinks);

    public long Expands => Volatile.Read(ref _expands);

    /// <summary>Compares two states of a partition. A replica that was moved to another broker has not left the ISR.</summary>
    public void Add(PartitionImage before, PartitionImage after)
    {
        if (before.Isr.Any(id => after.Replicas.Contains(id) && !after.Isr.Contains(id))) Interlocked.Increment(ref _shrinks);
        if (after.Isr.Any(id => !before.Isr.Contains(id))) Interlocked.Increment(ref _expands);
    }
}
