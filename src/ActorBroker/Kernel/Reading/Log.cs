using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Reading;

internal static partial class Log
{
    [LoggerMessage(3405, LogLevel.Error,
        "{Partition} is corrupt (CRC mismatch or invalid batch) and has no other replica; the records from offset {From} up to {To} are "
        + "lost")]
    public static partial void RecordsLost(ILogger log, TopicPartition partition, Offset from, Offset to);
}
