using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Web;

internal static partial class Log
{
    [LoggerMessage(9004, LogLevel.Error, "The changed certificates of HTTP can't be read, so the earlier ones stay in use")]
    public static partial void CertificatesNotRead(ILogger log, Exception cause);

    [LoggerMessage(9001, LogLevel.Information, "{Served}: {Url}")]
    public static partial void Started(ILogger log, string served, string url);

    [LoggerMessage(9002, LogLevel.Warning, "There is no dashboard at {Address}: {Reason}. Choose another port by --http, or use --no-http")]
    public static partial void NotStarted(ILogger log, Exception? error, string address, string reason);

    [LoggerMessage(9003, LogLevel.Warning, "The dashboard shows an old state, because reading failed: {Reason}")]
    public static partial void NotRead(ILogger log, string reason);

    [LoggerMessage(19302, LogLevel.Warning,
        "Imported definitions with {Errors} errors and {Warnings} warnings; the HTTP response lists the objects that were skipped")]
    public static partial void PartlyImported(ILogger log, int errors, int warnings);

    [LoggerMessage(9101, LogLevel.Warning, "Metrics of groups lack values: {Reason} ({Count} such errors since the last line)")]
    public static partial void MetricsLackValues(ILogger log, string reason, int count);
}
