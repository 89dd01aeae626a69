using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Exchanges;

internal static partial class Log
{
    [LoggerMessage(13001, LogLevel.Debug, "Routing records for exchange {Partition} from offset {Offset}")]
    public static partial void Begins(ILogger log, TopicPartition partition, Offset offset);

    [LoggerMessage(13002, LogLevel.Warning, "Routing is stalled for exchange {Partition}; retrying: {Reason}")]
    public static partial void Waits(ILogger log, TopicPartition partition, string reason);

    [LoggerMessage(13003, LogLevel.Warning, "{Target} rejected the record at offset {Offset} of exchange {Partition}: {Reason}")]
    public static partial void Refused(ILogger log, string target, Offset offset, TopicPartition partition, string reason);

    [LoggerMessage(19201, LogLevel.Warning,
        "Queue '{Queue}' is full, has no leader or has too few in-sync replicas; its delayed messages remain in '{Topic}'")]
    public static partial void Defers(ILogger log, string queue, string topic);

    [LoggerMessage(19202, LogLevel.Warning,
        "In-memory queue '{Queue}' is full; its records are held back starting at offset {Offset} in {Partition}, which keeps all later "
        + "records on disk. Consume or delete the queue, or raise queue.memory.bytes")]
    public static partial void QueueLags(ILogger log, string queue, Offset offset, TopicPartition partition);
}
