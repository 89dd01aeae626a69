namespace ActorBroker.Protocol.Kafka;

/// <summary>Starts a restore, which runs as a mirror whose source is a recovery point. DescribeMirrors shows its progress. Only ActorBroker
/// has this API.</summary>
/// <param name="Name">The name of the mirror.</param>
/// <param name="UntilMs">Selects the last point at or before this time, in milliseconds since 1970. -1 selects the latest.</param>
[KafkaRequest<RestoreBackupResponse>(1067, "0", Flexible = "0+")]
internal sealed partial record RestoreBackupRequest(string Name, string Url, long UntilMs)
{
    /// <summary>The topics to restore. If the list is empty, the whole cluster is restored.</summary>
    public string[] Topics { get; init; } = [];

    /// <summary>A new name for the only topic, or null.</summary>
    public string? NewName { get; init; }

    /// <summary>Leaves the offsets of consumer groups and share groups out.</summary>
    public bool SkipsGroups { get; init; }

    /// <summary>Checks the request without changing anything.</summary>
    public bool ValidateOnly { get; init; }
}

internal sealed partial record RestoreBackupResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0)
{
    /// <summary>The time of the selected recovery point, in milliseconds since 1970.</summary>
    public long PointMs { get; init; } = -1;

    /// <summary>The names that the restored topics get.</summary>
    public string[] Topics { get; init; } = [];

    /// <summary>What won't be restored as it was, one sentence each.</summary>
    public string[] Warnings { get; init; } = [];
}
