namespace ActorBroker.Protocol.Kafka;

/// <summary>Creates, changes or deletes a continuous backup. Only ActorBroker has this API.</summary>
/// <remarks>A setting of -1 has its default in a new backup, and is left unchanged by an update.</remarks>
[KafkaRequest<AlterBackupResponse>(1063, "0", Flexible = "0+")]
internal sealed partial record AlterBackupRequest(BackupOperation Operation, string Name)
{
    /// <summary>The target of a new backup. It is null for the other operations.</summary>
    public string? Url { get; init; }

    /// <summary>The time between two recovery points.</summary>
    public long IntervalMs { get; init; } = -1;

    /// <summary>How long recovery points are kept.</summary>
    public long RetentionMs { get; init; } = -1;

    /// <summary>The most bytes per second that each broker uploads, or 0 for no limit.</summary>
    public long BytesPerSecond { get; init; } = -1;
}

internal sealed partial record AlterBackupResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0);

/// <summary>Each operation is safe to retry.</summary>
internal enum BackupOperation : sbyte
{
    /// <summary>Also succeeds if the backup exists with the same settings.</summary>
    Create = 0,

    Update = 1,

    /// <summary>Stops the backup without deleting its recovery points. Also succeeds if the backup does not exist.</summary>
    Delete = 2,
}
