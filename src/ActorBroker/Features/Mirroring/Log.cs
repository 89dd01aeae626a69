using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Mirroring;

internal static partial class Log
{
    [LoggerMessage(20001, LogLevel.Warning, "Mirror '{Mirror}' is stalled on {Partition}; retrying: {Reason}")]
    public static partial void Stalled(ILogger log, string mirror, TopicPartition partition, string reason);

    [LoggerMessage(20002, LogLevel.Information, "Mirror '{Mirror}' resumed copying {Partition}")]
    public static partial void Recovered(ILogger log, string mirror, TopicPartition partition);

    [LoggerMessage(20003, LogLevel.Error, "Mirror '{Mirror}', partition {Partition}: {Fault}")]
    public static partial void Fault(ILogger log, string mirror, TopicPartition partition, string fault);

    [LoggerMessage(20004, LogLevel.Information,
        "Mirror '{Mirror}' stopped copying {Partition} at offset {Offset} for its promotion, and aborted {Count} open transaction(s)")]
    public static partial void Sealed(ILogger log, string mirror, TopicPartition partition, Offset offset, int count);

    [LoggerMessage(20005, LogLevel.Information, "Mirror '{Mirror}' {Action} topic '{Topic}'")]
    public static partial void TopicSynced(ILogger log, string mirror, string action, string topic);

    [LoggerMessage(20006, LogLevel.Information, "Mirror '{Mirror}' created {Created} and deleted {Deleted} ACL(s)")]
    public static partial void AclsSynced(ILogger log, string mirror, int created, int deleted);

    [LoggerMessage(20007, LogLevel.Warning, "Mirror '{Mirror}': {Problem}")]
    public static partial void SyncProblem(ILogger log, string mirror, string problem);

    [LoggerMessage(20008, LogLevel.Error, "The coordinator of mirror '{Mirror}' has failed; restarting it")]
    public static partial void SyncFailed(ILogger log, Exception cause, string mirror);
}
