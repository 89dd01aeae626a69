using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.DescribeBackupsResponse;

namespace ActorBroker.Client.Admin;

/// <summary>Changes, describes and reads backups.</summary>
internal sealed class BackupAdmin(KafkaClient client)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static KafkaException NotFound(string name) => new(ErrorCode.ResourceNotFound, $"Backup '{name}' does not exist.");

    /// <summary>Combines the brokers' descriptions, of which only the coordinator's has the progress.</summary>
    public static List<Backup> Merge(PartialResult<Backup[]> reports) =>
    [
        .. reports.Items.SelectMany(each => each.Value).GroupBy(backup => backup.Name).OrderBy(same => same.Key, StringComparer.Ordinal)
            .Select(same => same.MaxBy(backup => backup.Progress?.LastPointMs ?? long.MinValue)!),
    ];

    public static BackupInfo InfoOf(Backup backup) => new(
        backup.Name, backup.Url, TimeSpan.FromMilliseconds(backup.IntervalMs), TimeSpan.FromMilliseconds(backup.RetentionMs),
        backup.BytesPerSecond, backup.Progress is { } progress ? InfoOf(progress) : null);

    /// <summary>A time before 1970 must not be taken for -1, which means no limit.</summary>
    public static long LimitOf(DateTimeOffset? until) => until is { } time ? Math.Max(time.ToUnixTimeMilliseconds(), 0) : -1;

    /// <exception cref="ArgumentOutOfRangeException">A setting is negative.</exception>
    public Task AlterAsync(BackupOperation operation, string name, string? url, BackupOptions? options, CancellationToken cancellation)
    {
        var request = new AlterBackupRequest(operation, name)
        {
            Url = url,
            IntervalMs = Setting((long?)options?.Interval?.TotalMilliseconds),
            RetentionMs = Setting((long?)options?.Retention?.TotalMilliseconds),
            BytesPerSecond = Setting(options?.BytesPerSecond),
        };
        return client.SendAsync(
            client.ControllerAsync, request, response => KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage),
            cancellation);

        long Setting(long? value) =>
            value < 0 ? throw new ArgumentOutOfRangeException(nameof(options), "Backup settings must not be negative.") : value ?? -1;
    }

    /// <param name="name">The name of one backup, or null for all.</param>
    public async Task<List<Backup>> DescribeAsync(string? name, CancellationToken cancellation) => Merge(await Retry.RunAsync(
        client.Options, token => EveryBroker.AskAsync(client, new DescribeBackupsRequest(name), BackupsOf, token), cancellation));

    /// <inheritdoc cref="EveryBroker.TryAskIfAnyAsync"/>
    public async Task<List<BackupInfo>?> TryListVisibleAsync(IEnumerable<BrokerId> serving, CancellationToken cancellation) =>
        await EveryBroker.TryAskIfAnyAsync(client, serving, new DescribeBackupsRequest(Name: null), BackupsOf, cancellation) is { } reports
            ? Merge(reports).ConvertAll(InfoOf)
            : null;

    /// <summary>Waits for a recovery point that has everything that was acknowledged before this call.</summary>
    public async Task<BackupInfo> WaitAsync(string name, Action<string>? onProblem, CancellationToken cancellation)
    {
        long? calledMs = null;
        string? reported = null;
        while (true)
        {
            var backup = (await DescribeAsync(name, cancellation)).SingleOrDefault() ?? throw NotFound(name);
            calledMs ??= backup.Progress?.NowMs;
            if (backup.Progress?.CoveredMs > calledMs) return InfoOf(backup);
            if (backup.Progress?.Problem is { } problem && problem != reported) onProblem?.Invoke(problem);
            reported = backup.Progress?.Problem;
            await Task.Delay(PollInterval, client.Options.Time, cancellation);
        }
    }

    public Task<ListRecoveryPointsResponse> ListAsync(string url, DateTimeOffset? until, CancellationToken cancellation) =>
        client.SendAsync(
            client.ControllerAsync, new ListRecoveryPointsRequest(url, LimitOf(until)),
            response => KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage), cancellation);

    public async Task<BackupVerification> VerifyAsync(string url, DateTimeOffset? until, CancellationToken cancellation)
    {
        var listed = await ListAsync(url, until, cancellation);
        var result = new BackupVerification(DateTimeOffset.FromUnixTimeMilliseconds(listed.TimesMs[^1]), Objects: 0, Bytes: 0, []);
        for (var request = new VerifyBackupRequest(url, listed.Point, Log: 0, Offset.Zero); request.Log >= 0;)
        {
            var response = await client.SendAsync(
                client.ControllerAsync, request, each => KafkaException.ThrowIfError(each.ErrorCode, each.ErrorMessage), cancellation);
            result = new(
                result.Point, result.Objects + response.Objects, result.Bytes + response.Bytes, [.. result.Problems, .. response.Problems]);
            request = request with { Log = response.NextLog, FromOffset = response.NextOffset };
        }
        return result;
    }

    private static BackupProgress InfoOf(Progress progress) => progress.LastPointMs < 0
        ? new(LastPoint: null, Age: null, progress.UploadedBytes, progress.Problem, progress.Losses)
        : new(
            DateTimeOffset.FromUnixTimeMilliseconds(progress.LastPointMs),
            TimeSpan.FromMilliseconds(Math.Max(progress.NowMs - progress.LastPointMs, 0)), progress.UploadedBytes, progress.Problem,
            progress.Losses);

    private static IEnumerable<Backup[]> BackupsOf(DescribeBackupsResponse response)
    {
        KafkaException.ThrowIfError(response.ErrorCode, "Describing backups requires the DescribeConfigs permission on the cluster.");
        return [response.Backups];
    }
}
