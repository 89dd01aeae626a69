using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Monitoring;

internal static partial class Log
{
    [LoggerMessage(9201, LogLevel.Information, "Alert {Id} is firing: {Text}")]
    public static partial void AlarmFiring(ILogger log, string id, string text);

    [LoggerMessage(9202, LogLevel.Information, "Alert {Id} is resolved")]
    public static partial void AlarmResolved(ILogger log, string id);

    [LoggerMessage(9203, LogLevel.Warning, "Failed to deliver alerts: {Reason} (occurrences since last report: {Count})")]
    public static partial void AlarmsNotDelivered(ILogger log, string reason, int count);

    [LoggerMessage(9204, LogLevel.Warning,
        "Failed to read or write the history or alert files: {Reason} (occurrences since last report: {Count})")]
    public static partial void MonitorNotStored(ILogger log, string reason, int count);

    [LoggerMessage(9205, LogLevel.Error, "Failed to evaluate the cluster state; retrying at the next interval")]
    public static partial void MonitorFailed(ILogger log, Exception cause);

    [LoggerMessage(9206, LogLevel.Debug, "Some cluster statistics are unavailable: {Reason}")]
    public static partial void FiguresUnknown(ILogger log, string reason);
}
