using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Forwarding;

internal static partial class Log
{
    [LoggerMessage(9501, LogLevel.Information, "{Directory} has {Records} records for {Topic} that the broker does not have yet")]
    public static partial void Found(ILogger logger, string directory, long records, string topic);

    [LoggerMessage(9502, LogLevel.Warning, "Records for {Topic} wait in the local store, and are sent when it is possible: {Problem}")]
    public static partial void Waiting(ILogger logger, Exception? cause, string topic, string problem);

    [LoggerMessage(9503, LogLevel.Information, "The brokers accept records for {Topic} again")]
    public static partial void Resumed(ILogger logger, string topic);

    [LoggerMessage(9504, LogLevel.Error, "The broker refuses a record for {Topic}: {Code} {Reason}. It is now in {DeadLetters}")]
    public static partial void Refused(ILogger logger, string topic, ErrorCode code, string? reason, string deadLetters);

    [LoggerMessage(9506, LogLevel.Error, "{Directory}: the disk has damaged the records from offset {From} up to {To}. They are lost")]
    public static partial void Damaged(ILogger logger, string directory, long from, long to);

    [LoggerMessage(9505, LogLevel.Error, "{Directory} can't be written")]
    public static partial void WriteFailed(ILogger logger, Exception cause, string directory);
}
