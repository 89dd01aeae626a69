using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.SchemaRegistry;

internal static partial class Log
{
    [LoggerMessage(22001, LogLevel.Information, "Schema registry loaded {Schemas} schema(s) in {ElapsedMs} ms")]
    public static partial void Loaded(ILogger log, int schemas, long elapsedMs);

    [LoggerMessage(22002, LogLevel.Warning, "Schema registry can't read its topic, and will keep retrying: {Reason}")]
    public static partial void Unavailable(ILogger log, Exception? error, string reason);

    [LoggerMessage(22003, LogLevel.Warning, "Topic '{Topic}' was deleted or truncated; reloading the schema registry")]
    public static partial void Reloading(ILogger log, string topic);

    [LoggerMessage(22004, LogLevel.Warning, "Schema registry skipped offset {Offset} of topic '{Topic}': {Reason}")]
    public static partial void Skipped(ILogger log, Offset offset, string topic, string reason);

    [LoggerMessage(22005, LogLevel.Warning, "Schema registry took over topic '{Topic}'. Other registries can no longer write to it")]
    public static partial void Adopted(ILogger log, string topic);

    [LoggerMessage(22006, LogLevel.Error, "Schema registry failed to handle a {Method} request")]
    public static partial void RequestFailed(ILogger log, Exception error, string method);

    [LoggerMessage(22007, LogLevel.Information, "Closed the schema registry connection from {Address}: {Reason}")]
    public static partial void ConnectionClosed(ILogger log, string address, string reason);

    [LoggerMessage(22008, LogLevel.Error, "Failed to start the schema registry's HTTP server on listener {Listener}")]
    public static partial void NotStarted(ILogger log, Exception error, string listener);

    [LoggerMessage(22009, LogLevel.Warning, "Schema registry is rejecting changes because it reached schema.registry.max.bytes = {Limit}")]
    public static partial void Full(ILogger log, long limit);
}
