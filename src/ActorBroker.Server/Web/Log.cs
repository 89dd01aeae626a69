using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Web;

internal static partial class Log
{
    [LoggerMessage(9004, LogLevel.Error, "Failed to reload the HTTPS certificates; continuing to use the previous ones")]
    public static partial void CertificatesNotRead(ILogger log, Exception cause);

    [LoggerMessage(9001, LogLevel.Information, "{Served}: {Url}")]
    public static partial void Started(ILogger log, string served, string url);

    [LoggerMessage(9002, LogLevel.Warning,
        "Could not start the dashboard at {Address}: {Reason}. Choose another port with --http, or use --no-http")]
    public static partial void NotStarted(ILogger log, Exception? error, string address, string reason);

    [LoggerMessage(9003, LogLevel.Warning, "The dashboard is showing stale data because the cluster state could not be read: {Reason}")]
    public static partial void NotRead(ILogger log, string reason);

    [LoggerMessage(19302, LogLevel.Warning,
        "Imported definitions with {Errors} errors and {Warnings} warnings; the HTTP response lists the objects that were skipped")]
    public static partial void PartlyImported(ILogger log, int errors, int warnings);

    [LoggerMessage(9101, LogLevel.Warning, "Group metrics are incomplete: {Reason} (occurrences since last report: {Count})")]
    public static partial void MetricsLackValues(ILogger log, string reason, int count);
}
