using System.Net;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Kafka;

internal static partial class Log
{
    [LoggerMessage(7002, LogLevel.Debug, "Connection {Id} from {Client} opened")]
    public static partial void Opened(ILogger log, long id, string client);

    [LoggerMessage(7003, LogLevel.Debug, "Connection {Id} from {Client} closed: {Why}")]
    public static partial void Closed(ILogger log, long id, string client, string why);

    [LoggerMessage(7004, LogLevel.Warning,
        "Closed connection {Id} from {Client} because the client is not using the Kafka protocol: {Why}. Connections closed for malformed "
        + "requests since last report: {Count}")]
    public static partial void NotKafka(ILogger log, long id, string client, string why, int count);

    [LoggerMessage(7009, LogLevel.Warning,
        "Closed connection {Id} from {Client} after an invalid request from client {ClientId}: {Why}. Connections closed for malformed "
        + "requests since last report: {Count}")]
    public static partial void BadRequest(ILogger log, long id, string client, string? clientId, string why, int count);

    [LoggerMessage(7011, LogLevel.Debug, "Connection {Id} from {Client} authenticated as {Principal}")]
    public static partial void LoggedIn(ILogger log, long id, string client, string principal);

    [LoggerMessage(7012, LogLevel.Warning,
        "Closed connection {Id} from {Client} because authentication failed: {Why}. Connections closed for malformed requests or failed "
        + "authentication since last report: {Count}")]
    public static partial void LoginRefused(ILogger log, long id, string client, string why, int count);

    [LoggerMessage(7013, LogLevel.Warning,
        "Rejected client {Client} on listener {Name}: {Why}. Rejections since last report: {Count}")]
    public static partial void AkkaRefused(ILogger log, EndPoint client, string name, string why, int count);

    [LoggerMessage(7020, LogLevel.Error, "The gateway failed to handle a request from {Client}. Failures since last report: {Count}")]
    public static partial void GatewayFailed(ILogger log, Exception cause, EndPoint client, int count);

    [LoggerMessage(7005, LogLevel.Error,
        "Closed connection {Id} from {Client} after failing to handle {Api} version {Version} from client {ClientId}")]
    public static partial void Failed(
        ILogger log, Exception cause, long id, string client, ApiKey api, short version, string clientId);

    [LoggerMessage(7006, LogLevel.Warning,
        "Rejected {Refused} connection(s), most recently from {Client}: {Count} are open, and {Limit} is {Max}")]
    public static partial void Refused(ILogger log, int refused, string client, int count, string limit, int max);

    [LoggerMessage(7010, LogLevel.Critical, "The actor system for listener {Name} (akka-gateway) has failed; shutting down the broker")]
    public static partial void ListenerFailed(ILogger log, Exception? cause, string name);
}
