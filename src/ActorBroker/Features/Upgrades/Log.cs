using Microsoft.Extensions.Logging;

namespace ActorBroker.Upgrades;

internal static partial class Log
{
    [LoggerMessage(23001, LogLevel.Information, "Migrating the positions of {Count} queues, exchanges and sinks from an earlier release")]
    public static partial void Started(ILogger log, int count);

    [LoggerMessage(23002, LogLevel.Warning,
        "{Count} queues, exchanges and sinks are waiting for their positions to be migrated: {Problem}. Check that all brokers are "
        + "running with 'actorbroker cluster status'")]
    public static partial void Waiting(ILogger log, int count, string problem);

    [LoggerMessage(23003, LogLevel.Information, "Migration from the earlier release is complete")]
    public static partial void Finished(ILogger log);
}
