using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Producing;

internal static partial class Log
{
    [LoggerMessage(11001, LogLevel.Debug, "{Partition}: retrying a batch of {Records} record(s) after attempt {Attempt}: {Why}")]
    public static partial void Repeated(ILogger log, TopicPartition partition, int records, int attempt, string why);

    [LoggerMessage(11002, LogLevel.Warning, "{Partition}: failed to deliver {Records} record(s): {Why}")]
    public static partial void NotDelivered(ILogger log, TopicPartition partition, int records, string why);

    [LoggerMessage(
        11003, LogLevel.Information, "{Partition}: a batch of {Records} records was too large for the broker; splitting it in two")]
    public static partial void Split(ILogger log, TopicPartition partition, int records);

    [LoggerMessage(11004, LogLevel.Warning, "Interceptor {Interceptor} failed and was skipped")]
    public static partial void InterceptorFailed(ILogger log, Exception cause, Type interceptor);

    [LoggerMessage(EventId = 11005, Message = "Failed to fetch metadata or a producer ID; retrying: {Why}")]
    public static partial void NotReady(ILogger log, LogLevel level, string why);

    [LoggerMessage(11007, LogLevel.Information, "The producer has obtained its metadata and producer ID; resuming")]
    public static partial void Ready(ILogger log);

    [LoggerMessage(
        11008, LogLevel.Warning, "Failed to abort the transaction for '{TransactionalId}'; the broker will abort it later: {Why}")]
    public static partial void NotAborted(ILogger log, string transactionalId, string why);

    [LoggerMessage(11006, LogLevel.Warning,
        "{Partition}: only 1 of {Replicas} replicas is in sync. If the leader fails now, records will be lost even with acks=all. "
        + "Affected partitions in this topic: {Count}")]
    public static partial void OnlyLeaderInSync(ILogger log, TopicPartition partition, int replicas, int count);
}
