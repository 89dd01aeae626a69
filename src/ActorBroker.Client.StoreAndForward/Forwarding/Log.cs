using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Forwarding;

internal static partial class Log
{
    [LoggerMessage(9501, LogLevel.Information, "{Directory} contains {Records} unsent record(s) for topic '{Topic}'")]
    public static partial void Found(ILogger logger, string directory, long records, string topic);

    [LoggerMessage(9502, LogLevel.Warning, "Buffering records for topic '{Topic}' in the local store until they can be sent: {Problem}")]
    public static partial void Waiting(ILogger logger, Exception? cause, string topic, string problem);

    [LoggerMessage(9503, LogLevel.Information, "Resumed forwarding records to topic '{Topic}'")]
    public static partial void Resumed(ILogger logger, string topic);

    [LoggerMessage(9504, LogLevel.Error,
        "The broker rejected a record for topic '{Topic}': {Code} {Reason}. Moved the record to {DeadLetters}")]
    public static partial void Refused(ILogger logger, string topic, ErrorCode code, string? reason, string deadLetters);

    [LoggerMessage(9506, LogLevel.Error, "{Directory}: the records from offset {From} up to {To} were lost to disk corruption")]
    public static partial void Damaged(ILogger logger, string directory, long from, long to);

    [LoggerMessage(9505, LogLevel.Error, "Failed to write to {Directory}")]
    public static partial void WriteFailed(ILogger logger, Exception cause, string directory);
}
