using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Reading;

internal static partial class Log
{
    [LoggerMessage(3405, LogLevel.Error,
        "{Partition} is damaged (a wrong CRC, or bytes that are no batch), and has no other replica: "
        + "its records from offset {From} up to {To} are lost")]
    public static partial void RecordsLost(ILogger log, TopicPartition partition, Offset from, Offset to);
}
