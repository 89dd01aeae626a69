using System.Collections.Immutable;
using ActorBroker.Core.Backups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Backups;

/// <summary>A message between the coordinator of a backup and a <see cref="BackupWorker"/>.</summary>
[MessageFamily]
internal partial interface IBackupMessage;

internal static class BackupMessages
{
    /// <summary>Asks a leader for the extent of its logs. The response is <see cref="LogsDescribed"/>.</summary>
    [Message("describe-logs")]
    public sealed record DescribeLogs(ImmutableArray<LedLog> Logs) : IBackupMessage;

    public readonly record struct LedLog(TopicIdPartition Log, Epoch LeaderEpoch);

    /// <param name="Logs">Omits the partitions that the broker does not lead in the given epoch.</param>
    [Message("logs-described")]
    public sealed record LogsDescribed(ImmutableArray<LogBounds> Logs) : IBackupMessage;

    /// <summary>Asks a leader to extend a chain toward the end of some bounds. The response is <see cref="LogUploaded"/>.</summary>
    /// <param name="Round">The generation of a new chain, if the log no longer continues this one.</param>
    /// <param name="MaxBytes">No further segment is started after this many bytes.</param>
    [Message("upload-log")]
    public sealed record UploadLog(string Url, LogBounds Bounds, SegmentChain Chain, long Round, int MaxBytes) : IBackupMessage;

    /// <param name="Chain">The segments that are durable, which may be some more than before even after a failure.</param>
    /// <param name="Bytes">The size of the new segments.</param>
    /// <param name="Problem">Why the upload has failed, or null.</param>
    [Message("log-uploaded")]
    public sealed record LogUploaded(SegmentChain Chain, long Bytes, string? Problem) : IBackupMessage;
}
