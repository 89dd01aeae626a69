namespace ActorBroker.Protocol.Kafka;

/// <summary>Describes the backups of this cluster. Only their coordinator knows their progress, so a client asks all brokers. Only
/// ActorBroker has this API.</summary>
/// <param name="Name">The name of one backup, or null for all.</param>
[KafkaRequest<DescribeBackupsResponse>(1064, "0", Flexible = "0+")]
internal sealed partial record DescribeBackupsRequest(string? Name);

/// <summary>The backups are ordered by name.</summary>
internal sealed partial record DescribeBackupsResponse(
    ErrorCode ErrorCode, DescribeBackupsResponse.Backup[] Backups, [First] int ThrottleTimeMs = 0)
{
    /// <param name="BytesPerSecond">Zero means no limit.</param>
    /// <param name="Progress">Null unless this broker coordinates the backup.</param>
    public sealed record Backup(string Name, string Url, long IntervalMs, long RetentionMs, long BytesPerSecond, Progress? Progress);

    /// <param name="LastPointMs">The time of the latest recovery point, in milliseconds since 1970, or -1 if none is known.</param>
    /// <param name="UploadedBytes">The bytes of records that were uploaded since this broker began to coordinate the backup.</param>
    /// <param name="Problem">Why no recovery points are being added or expired, or null.</param>
    /// <param name="Losses">The records that some recent recovery points lack, one sentence each.</param>
    /// <param name="CoveredMs">That point has everything that was acknowledged before this time. It is -1 for an earlier coordinator's
    /// point.</param>
    /// <param name="NowMs">The coordinator's current time, to which the other times compare.</param>
    public sealed record Progress(long LastPointMs, long UploadedBytes, string? Problem, string[] Losses, long CoveredMs, long NowMs);
}
