using Microsoft.Extensions.Logging;

namespace ActorBroker.Persistence;

internal static partial class Log
{
    [LoggerMessage(14001, LogLevel.Warning,
        "{Topic} lacks {Configs}, which the plugin gives a new topic. Acknowledged writes may be lost in a power cut or with a broker")]
    public static partial void LessDurable(ILogger log, string topic, string configs);
}
