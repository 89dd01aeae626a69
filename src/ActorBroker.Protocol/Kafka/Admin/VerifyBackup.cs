namespace ActorBroker.Protocol.Kafka;

/// <summary>Asks a broker to download and check the objects of a recovery point. The broker limits the work per request, so the client
/// continues where the response ends. Only ActorBroker has this API.</summary>
/// <param name="Point">A name from ListRecoveryPoints.</param>
/// <param name="Log">The index of the partition within the point. The first request uses 0.</param>
/// <param name="FromOffset">Where to begin in that partition. The first request uses 0.</param>
[KafkaRequest<VerifyBackupResponse>(1066, "0", Flexible = "0+")]
internal sealed partial record VerifyBackupRequest(string Url, string Point, int Log, Offset FromOffset);

internal sealed partial record VerifyBackupResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0)
{
    /// <summary>The partition for the next request, or -1 if the whole point has been checked.</summary>
    public int NextLog { get; init; } = -1;

    public Offset NextOffset { get; init; }

    /// <summary>The number of intact objects that this request has read.</summary>
    public long Objects { get; init; }

    /// <summary>The size of those objects.</summary>
    public long Bytes { get; init; }

    /// <summary>A sentence for each object that is missing or corrupt.</summary>
    public string[] Problems { get; init; } = [];
}
