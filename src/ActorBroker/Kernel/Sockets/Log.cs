using System.Net;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sockets;

internal static partial class Log
{
    [LoggerMessage(7001, LogLevel.Information, "Listener {Name} accepts clients on {Address}")]
    public static partial void Listening(ILogger log, string name, EndPoint address);

    [LoggerMessage(7007, LogLevel.Error, "Listener {Name} can't accept a connection. It tries again")]
    public static partial void AcceptFailed(ILogger log, Exception cause, string name);
}
