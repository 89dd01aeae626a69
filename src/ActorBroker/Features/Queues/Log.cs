using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Queues;

internal static partial class Log
{
    [LoggerMessage(19001, LogLevel.Warning,
        "The temporary queue {Queue} refuses messages, because it has its part of queue.memory.bytes ({Count} times since the last line)")]
    public static partial void NoMemory(ILogger log, string queue, int count);

    [LoggerMessage(19003, LogLevel.Warning, "The queue {Queue} can't be deleted now: {Why}")]
    public static partial void NotDeleted(ILogger log, string queue, string? why);

    [LoggerMessage(19005, LogLevel.Warning, "A message of broker {Broker} for a queue can't be read: {Why}")]
    public static partial void UnreadableLetter(ILogger log, BrokerId broker, string why);

    [LoggerMessage(19006, LogLevel.Warning, "Published messages wait, because {Problem}")]
    public static partial void PublishWaits(ILogger log, string problem);

    [LoggerMessage(19007, LogLevel.Warning,
        "The queue {Queue} delivers no new messages, because too many are unacknowledged or wait for their dead letters ({DeadLetters})")]
    public static partial void TooManyUnfinished(ILogger log, string queue, long deadLetters);
}
