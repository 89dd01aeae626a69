using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Queues;

internal static partial class Log
{
    [LoggerMessage(19001, LogLevel.Warning,
        "Queue '{Queue}' reached its memory limit (queue.memory.bytes); blocking publishers ({Count} times since last report)")]
    public static partial void NoMemory(ILogger log, string queue, int count);

    [LoggerMessage(19003, LogLevel.Warning, "Failed to delete queue '{Queue}': {Why}")]
    public static partial void NotDeleted(ILogger log, string queue, string? why);

    [LoggerMessage(19005, LogLevel.Warning, "Failed to deserialize a queue message from broker {Broker}: {Why}")]
    public static partial void UnreadableMessage(ILogger log, BrokerId broker, string why);

    [LoggerMessage(19006, LogLevel.Warning, "Publishing is stalled because {Problem}")]
    public static partial void PublishWaits(ILogger log, string problem);

    [LoggerMessage(19007, LogLevel.Warning,
        "Queue '{Queue}' has reached its limit of {Limit} unacknowledged messages, including {DeadLetters} waiting to be dead-lettered, "
        + "and has paused delivery. The limit is the __share_group_state topic's max.message.bytes divided by 32, capped at 2,000,000")]
    public static partial void TooManyUnfinished(ILogger log, string queue, long limit, long deadLetters);

    [LoggerMessage(19008, LogLevel.Warning,
        "A client session with queue '{Queue}' failed because {Failure}. Any unacknowledged messages will be requeued "
        + "({Count} sessions since last report)")]
    public static partial void SessionFailed(ILogger log, string queue, SessionFailure failure, int count);

    [LoggerMessage(19009, LogLevel.Warning,
        "Queue traffic to broker {Broker} is stalled. Requests will be retried, and the unacknowledged messages of affected consumers "
        + "will be requeued ({Count} times since last report)")]
    public static partial void PeerStalled(ILogger log, BrokerId broker, int count);
}
