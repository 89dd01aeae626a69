using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sinks;

internal static partial class Log
{
    [LoggerMessage(13101, LogLevel.Debug, "Sink {Sink} reads {Partition} from offset {Offset}")]
    public static partial void Begins(ILogger log, string sink, TopicPartition partition, Offset offset);

    [LoggerMessage(13102, LogLevel.Warning, "Sink {Sink} waits at offset {Offset} of {Partition}, and tries again: {Reason}")]
    public static partial void Waits(ILogger log, string sink, Offset offset, TopicPartition partition, string reason);

    [LoggerMessage(13103, LogLevel.Information, "Sink {Sink} delivers the records of {Partition} again")]
    public static partial void Recovered(ILogger log, string sink, TopicPartition partition);

    [LoggerMessage(13105, LogLevel.Warning,
        "Sink {Sink} has written offset {Offset} of {Partition} to the dead letters in {Topic}: {Reason}")]
    public static partial void DeadLetter(ILogger log, string sink, Offset offset, TopicPartition partition, string topic, string reason);

    [LoggerMessage(13108, LogLevel.Warning,
        "Offset {Offset} of {Partition} has the timestamp {TimestampMs}, so sink {Sink} writes this and similar records to {Folder}")]
    public static partial void NoDate(ILogger log, Offset offset, TopicPartition partition, long timestampMs, string sink, string folder);
}
