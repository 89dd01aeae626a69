using Microsoft.Extensions.Logging;

namespace ActorBroker.Persistence;

internal static partial class Log
{
    [LoggerMessage(14001, LogLevel.Warning, "Changed the configs of topic '{Topic}' to match the plugin's settings: {Changes}")]
    public static partial void ConfigsChanged(ILogger log, string topic, string changes);
}
