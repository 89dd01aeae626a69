using ActorBroker.Client;

namespace ActorBroker.Server.Monitoring;

/// <summary>Finds the problems of backups.</summary>
internal static class BackupProblems
{
    /// <summary>The backup is failing, or its latest recovery point is overdue.</summary>
    public const string StalledKind = "backup-stalled";

    /// <summary>Some recovery points lack records.</summary>
    public const string LossKind = "backup-loss";

    private const string Page = "#/backups";

    /// <summary>A target that hangs reports no error, so the age of the latest point counts too.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(10);

    public static IEnumerable<Problem> Of(BackupInfo backup)
    {
        if (backup.Progress is not { } progress) yield break;
        if (progress.Problem is { } problem)
            yield return new(StalledKind, backup.Name, $"Backup '{backup.Name}' is failing. {problem.ReplaceLineEndings(" ")}", Page);
        else if (progress.Age > backup.Interval + GracePeriod)
            yield return new(
                StalledKind, backup.Name,
                $"The latest recovery point of backup '{backup.Name}' is {(long)progress.Age.Value.TotalMinutes} minutes old. Check its "
                + "target and its throttle.",
                Page);
        if (progress.Losses is [.., var last]) yield return new(LossKind, backup.Name, $"Backup '{backup.Name}' has a gap. {last}", Page);
    }

    /// <summary>True if a reading can't tell whether an earlier problem has ended, as when a new coordinator has yet to reach the
    /// target.</summary>
    /// <param name="backups">Null if they are unknown.</param>
    public static bool IsUndecided(Problem earlier, IReadOnlyList<BackupInfo>? backups) =>
        backups is null || backups.Any(backup => backup.Name == earlier.Subject && backup.Progress?.LastPoint is null);
}
