namespace ActorBroker.Messages;

/// <summary>Reads records from a partition without joining a group. The response is <see cref="Fetched"/>.</summary>
/// <param name="Offset">The first offset to read, <see cref="Earliest"/> or <see cref="Latest"/>. An offset outside of the log fails with
/// <see cref="GatewayError.OffsetOutOfRange"/>.</param>
public sealed record Fetch(string Topic, int Partition, long Offset) : Request
{
    public const long Latest = -1, Earliest = -2;

    /// <summary>The maximum number of records (at least 1). Fewer are returned if they would not fit in an Akka.Remote frame.</summary>
    public int MaxRecords { get; init; } = 1000;

    /// <summary>How long the gateway waits for the first record, up to one minute.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMilliseconds(500);
}

/// <param name="Records">The records. The list is empty if none arrived in time.</param>
/// <param name="NextOffset">The offset for the next <see cref="Fetch"/>.</param>
/// <param name="EndOffset">The offset after the last record that can be read now.</param>
public sealed record Fetched(Guid RequestId, IReadOnlyList<StoredRecord> Records, long NextOffset, long EndOffset) : Response(RequestId);
