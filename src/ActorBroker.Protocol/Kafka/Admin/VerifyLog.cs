namespace ActorBroker.Protocol.Kafka;

/// <summary>Verifies the checksums, offsets and indexes of the broker's own replica, in any role. The broker limits the work per request,
/// so the client continues at the response's NextOffset. Only ActorBroker has this API.</summary>
/// <param name="ToOffset">The exclusive end. An empty range reads nothing, and returns the bounds of the log.</param>
[KafkaRequest<VerifyLogResponse>(1020, "0", Flexible = "0+")]
internal sealed partial record VerifyLogRequest(string Topic, int Partition, Offset FromOffset, Offset ToOffset);

internal sealed partial record VerifyLogResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0)
{
    /// <summary>The requested offsets below this one are verified.</summary>
    public Offset NextOffset { get; init; }

    public long BytesRead { get; init; }

    /// <summary>The sum of the hashes of the intact batches that end in the verified range. Digests of adjacent ranges add up.</summary>
    public long Digest { get; init; }

    public Offset LogStartOffset { get; init; }

    public Offset HighWatermark { get; init; }

    public Offset LogEndOffset { get; init; }

    public bool IsCompacted { get; init; }

    public bool HasWrongIndex { get; init; }

    /// <summary>All offsets of the replica that are known to be corrupt, including those outside the requested range.</summary>
    public CorruptRange[] CorruptRanges { get; init; } = [];

    /// <param name="ToOffset">The exclusive end.</param>
    public readonly record struct CorruptRange(Offset FromOffset, Offset ToOffset);
}
