using System.Diagnostics.Metrics;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using static ActorBroker.Protocol.Kafka.DescribeBackupsResponse;

namespace ActorBroker.Backups;

/// <summary>The progress of the backups that this broker coordinates, for the API and the metrics. Thread-safe.</summary>
/// <param name="time">The clock of the recovery points.</param>
internal sealed class BackupStatus(MetadataCache metadata, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BackupImage, Progress> _progress = [];

    /// <summary>The time of day, in milliseconds since 1970. A slow clock is corrected, because a point that is dated too early could be
    /// restored for a time before it was taken.</summary>
    public long NowMs => metadata.Clock.TimestampMs(time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <returns>Null unless this broker coordinates the backup.</returns>
    public Progress? Of(BackupImage backup)
    {
        lock (_gate) return _progress.TryGetValue(backup, out var progress) ? progress with { NowMs = NowMs } : null;
    }

    public void Add(BackupImage backup)
    {
        lock (_gate) _progress[backup] = new(LastPointMs: -1, UploadedBytes: 0, Problem: null, Losses: [], CoveredMs: -1, NowMs);
    }

    public void Remove(BackupImage backup)
    {
        lock (_gate) _progress.Remove(backup);
    }

    /// <summary>Has no effect once the backup has been removed.</summary>
    public void Update(BackupImage backup, Func<Progress, Progress> change)
    {
        lock (_gate)
        {
            if (_progress.TryGetValue(backup, out var progress)) _progress[backup] = change(progress);
        }
    }

    public void Uploaded(BackupImage backup, long bytes) =>
        Update(backup, progress => progress with { UploadedBytes = progress.UploadedBytes + bytes });

    /// <param name="name">The name of one backup, or null for all.</param>
    public Backup[] Describe(string? name = null) =>
    [
        .. from each in metadata.Current.Backups.Values
           where name is null || each.Name == name
           select new Backup(each.Name, each.Url, each.IntervalMs, each.RetentionMs, each.BytesPerSecond, Of(each)),
    ];

    public void AddTo(Meter meter)
    {
        meter.CreateObservableCounter(
            "actorbroker_backup_bytes_total", () => Measure(backup => backup.Progress?.UploadedBytes),
            description: "Bytes of records that all brokers have uploaded for the backup; reported by one broker");
        Gauge("actorbroker_backup_interval_seconds", "The configured time between recovery points", backup => backup.IntervalMs / 1000.0);
        Gauge(
            "actorbroker_backup_age_seconds", "The age of the latest recovery point; reported by one broker, and absent until there is one",
            backup => backup.Progress is { LastPointMs: >= 0 and var last } ? (NowMs - last) / 1000.0 : null);
        Gauge(
            "actorbroker_backup_failing", "1 if the backup can't add recovery points or maintain its target; reported by one broker",
            backup => backup.Progress is { } progress ? (progress.Problem is null ? 0 : 1) : null);
        Gauge(
            "actorbroker_backup_losses", "Gaps and missing objects found in the last 24 hours; reported by one broker",
            backup => backup.Progress?.Losses.Length);

        void Gauge(string name, string description, Func<Backup, double?> valueOf) =>
            meter.CreateObservableGauge(name, () => Measure(valueOf), description: description);
    }

    private IEnumerable<Measurement<T>> Measure<T>(Func<Backup, T?> valueOf)
        where T : struct =>
        from backup in Describe()
        let value = valueOf(backup)
        where value is not null
        select new Measurement<T>(value.Value, new KeyValuePair<string, object?>("backup", backup.Name));
}
