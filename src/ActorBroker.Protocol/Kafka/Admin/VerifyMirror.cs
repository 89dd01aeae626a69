namespace ActorBroker.Protocol.Kafka;

/// <summary>Asks the leader of a mirrored partition to compare its batches with the source's. The broker limits the work per request, so
/// the client continues at the response's NextOffset. Only ActorBroker has this API.</summary>
/// <param name="FromOffset">Where to begin. Offsets that the source no longer has are skipped, so the first request uses 0.</param>
/// <param name="ToOffset">The exclusive end, or none for the lower of the two high watermarks.</param>
[KafkaRequest<VerifyMirrorResponse>(1062, "0", Flexible = "0+")]
internal sealed partial record VerifyMirrorRequest(string Name, string Topic, int Partition, Offset FromOffset, Offset ToOffset);

internal sealed partial record VerifyMirrorResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0)
{
    /// <summary>The offsets below this one have been compared. The partition is done when it reaches <see cref="ToOffset"/>.</summary>
    public Offset NextOffset { get; init; }

    /// <summary>The end of the comparison, which the client repeats in its next request.</summary>
    public Offset ToOffset { get; init; }

    /// <summary>The source's high watermark.</summary>
    public Offset SourceEndOffset { get; init; }

    /// <summary>The number of batches that are identical, apart from their leader epochs.</summary>
    public long IdenticalBatches { get; init; }

    /// <summary>The number of batches that compaction has changed or removed on one side. Their common records are equal.</summary>
    public long CompactedBatches { get; init; }

    /// <summary>A sentence about the first difference, at which the comparison has stopped, or null if there is none.</summary>
    public string? Difference { get; init; }
}
