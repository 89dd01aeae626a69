using Microsoft.Extensions.Logging;

namespace ActorBroker.Backups;

internal static partial class Log
{
    [LoggerMessage(21001, LogLevel.Warning, "Backup '{Backup}' can't add a recovery point; retrying: {Reason}")]
    public static partial void Stalled(ILogger log, string backup, string reason);

    [LoggerMessage(21002, LogLevel.Information, "Backup '{Backup}' is adding recovery points again")]
    public static partial void Recovered(ILogger log, string backup);

    [LoggerMessage(21003, LogLevel.Error, "Backup '{Backup}': {Loss}")]
    public static partial void Loss(ILogger log, string backup, string loss);

    [LoggerMessage(21004, LogLevel.Warning, "Backup '{Backup}' can't check its target or delete expired objects; retrying: {Reason}")]
    public static partial void CleanupFailed(ILogger log, string backup, string reason);

    [LoggerMessage(21005, LogLevel.Error, "The coordinator of backup '{Backup}' has failed; restarting it")]
    public static partial void RunFailed(ILogger log, Exception cause, string backup);

    [LoggerMessage(21006, LogLevel.Warning, "Backup '{Backup}' can't refresh the copy of a partition; retrying: {Reason}")]
    public static partial void RenewalFailed(ILogger log, string backup, string reason);
}
