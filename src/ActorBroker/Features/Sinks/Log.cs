using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sinks;

internal static partial class Log
{
    [LoggerMessage(13101, LogLevel.Debug, "Sink '{Sink}' is reading {Partition} from offset {Offset}")]
    public static partial void Begins(ILogger log, string sink, TopicPartition partition, Offset offset);

    [LoggerMessage(13102, LogLevel.Warning, "Sink '{Sink}' is stalled at offset {Offset} of {Partition}; retrying: {Reason}")]
    public static partial void Waits(ILogger log, string sink, Offset offset, TopicPartition partition, string reason);

    [LoggerMessage(13103, LogLevel.Information, "Sink '{Sink}' resumed delivery from {Partition}")]
    public static partial void Recovered(ILogger log, string sink, TopicPartition partition);

    [LoggerMessage(13105, LogLevel.Warning,
        "Sink '{Sink}' wrote offset {Offset} of {Partition} to dead-letter topic '{Topic}': {Reason}")]
    public static partial void DeadLetter(ILogger log, string sink, Offset offset, TopicPartition partition, string topic, string reason);

    [LoggerMessage(13108, LogLevel.Warning,
        "The record at offset {Offset} of {Partition} has an out-of-range timestamp ({TimestampMs}); sink '{Sink}' will write such "
        + "records to {Folder}")]
    public static partial void NoDate(ILogger log, Offset offset, TopicPartition partition, long timestampMs, string sink, string folder);

    [LoggerMessage(13110, LogLevel.Warning,
        "Sink '{Sink}' could not fully decode offset {Offset} of {Partition}; such records keep their raw value and have a decode_error: "
        + "{Reason}")]
    public static partial void NotDecoded(ILogger log, string sink, Offset offset, TopicPartition partition, string reason);
}
