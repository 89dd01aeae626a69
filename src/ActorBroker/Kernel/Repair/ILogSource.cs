using ActorBroker.Protocol;

namespace ActorBroker.Repair;

/// <summary>The batches of one partition, held somewhere else: by another replica or another cluster.</summary>
internal interface ILogSource : IDisposable
{
    /// <summary>Reads the first batches that the source has at or after an offset, unchanged and with their offsets. The source may
    /// reuse their memory as soon as this method is called again.</summary>
    /// <returns>Null if the source has none. A source that follows a growing log instead waits until it has batches or its bounds
    /// change, and may return the bounds without batches.</returns>
    /// <exception cref="IOException">The source can't be reached, or can't serve the offset now.</exception>
    Task<SourceBatches?> ReadAsync(Offset from);
}

/// <summary>Consecutive whole batches of an <see cref="ILogSource"/>.</summary>
/// <param name="From">The source has no other records from this offset up to the end of the batches. It is above the requested offset if
/// the source has deleted or lost the records in between. A gap after it is one that compaction has left.</param>
/// <param name="Committed">The batches below this offset are known to be part of the partition's history. The others may diverge.</param>
internal sealed record SourceBatches(Offset From, ReadOnlyMemory<byte> Batches, Offset Committed)
{
    /// <summary>The source's log start offset, or none if the source does not report it.</summary>
    public Offset LogStart { get; init; } = Offset.None;
}
