using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sockets;

internal static partial class Log
{
    [LoggerMessage(7001, LogLevel.Information, "Listener {Name} is accepting connections on {Address}")]
    public static partial void Listening(ILogger log, string name, EndPoint address);

    [LoggerMessage(7007, LogLevel.Error, "Listener {Name} failed to accept a connection; retrying")]
    public static partial void AcceptFailed(ILogger log, Exception cause, string name);

    [LoggerMessage(7090, LogLevel.Warning, "Listener '{Name}': the system rejected a {Buffer} of {Bytes} bytes; using its default size")]
    public static partial void BufferRejected(ILogger log, string name, SocketOptionName buffer, int bytes);
}
