using Microsoft.Extensions.Logging;

namespace ActorBroker.DeadLetters;

internal static partial class Log
{
    [LoggerMessage(3301, LogLevel.Warning,
        "Dead letters of {Source} can't be stored in {Target}: {Cause}. The broker keeps the records ({Count}) and retries")]
    public static partial void Waiting(ILogger log, DeadLetterSource source, string target, string cause, long count);

    [LoggerMessage(3302, LogLevel.Warning,
        "Dropped {Count} dead letters of {Source} for {Target}: {Cause}. Set x-dead-letter-strategy=at-least-once to keep them")]
    public static partial void Dropped(ILogger log, long count, DeadLetterSource source, string target, string cause);

    [LoggerMessage(3303, LogLevel.Warning, "Lost {Count} records of {Source} before their dead letters were stored: {Cause}")]
    public static partial void Lost(ILogger log, long count, DeadLetterSource source, string cause);
}
