using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Producing;

internal static partial class Log
{
    [LoggerMessage(11001, LogLevel.Debug, "{Partition}: a batch of {Records} records is sent again after attempt {Attempt}: {Why}")]
    public static partial void Repeated(ILogger log, TopicPartition partition, int records, int attempt, string why);

    [LoggerMessage(11002, LogLevel.Warning, "{Partition}: {Records} records were not delivered: {Why}")]
    public static partial void NotDelivered(ILogger log, TopicPartition partition, int records, string why);

    [LoggerMessage(
        11003, LogLevel.Information, "{Partition}: a batch of {Records} records was too large for the broker and is sent in two parts")]
    public static partial void Split(ILogger log, TopicPartition partition, int records);

    [LoggerMessage(11004, LogLevel.Warning, "The interceptor {Interceptor} failed and was skipped")]
    public static partial void InterceptorFailed(ILogger log, Exception cause, Type interceptor);

    [LoggerMessage(EventId = 11005, Message = "The producer could not get metadata or its id, and tries again: {Why}")]
    public static partial void NotReady(ILogger log, LogLevel level, string why);

    [LoggerMessage(11007, LogLevel.Information, "The producer has metadata and its id again")]
    public static partial void Ready(ILogger log);

    [LoggerMessage(
        11008, LogLevel.Warning, "The transaction of {TransactionalId} could not be aborted now, so the broker will do it: {Why}")]
    public static partial void NotAborted(ILogger log, string transactionalId, string why);

    [LoggerMessage(11006, LogLevel.Warning,
        "{Partition}: of {Replicas} replicas only the leader is in sync. Records are lost if it fails now, although acks is all. "
        + "Partitions of the topic in this state: {Count}")]
    public static partial void OnlyLeaderInSync(ILogger log, TopicPartition partition, int replicas, int count);
}
