using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Serving;

internal static partial class Log
{
    [LoggerMessage(9102, LogLevel.Warning, "Failed to export metrics over OTLP: {Reason} (occurrences since last report: {Count})")]
    public static partial void NotExported(ILogger log, string reason, int count);

    [LoggerMessage(9120, LogLevel.Warning, "Commands with --zookeeper can't find this broker; use --bootstrap-server {Address}. {Reason}")]
    public static partial void NotListed(ILogger log, string address, string reason);
}
