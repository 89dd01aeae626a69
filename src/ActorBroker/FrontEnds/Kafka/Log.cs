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
        "Connection {Id} from {Client} is closed, it does not speak Kafka's protocol: {Why}. Connections closed for malformed requests "
        + "since the last such line: {Count}")]
    public static partial void NotKafka(ILogger log, long id, string client, string why, int count);

    [LoggerMessage(7009, LogLevel.Warning,
        "Connection {Id} from {Client} is closed, a request of client {ClientId} can't be served: {Why}. Connections closed for "
        + "malformed requests since the last such line: {Count}")]
    public static partial void BadRequest(ILogger log, long id, string client, string? clientId, string why, int count);

    [LoggerMessage(7011, LogLevel.Debug, "Connection {Id} from {Client} has authenticated as {Principal}")]
    public static partial void LoggedIn(ILogger log, long id, string client, string principal);

    [LoggerMessage(7012, LogLevel.Warning,
        "Connection {Id} from {Client} is closed, its client has not authenticated: {Why}. Connections closed for malformed requests or "
        + "wrong logins since the last such line: {Count}")]
    public static partial void LoginRefused(ILogger log, long id, string client, string why, int count);

    [LoggerMessage(7013, LogLevel.Warning,
        "The client {Client} of the listener {Name} is refused: {Why}. Refusals since the last such line: {Count}")]
    public static partial void AkkaRefused(ILogger log, EndPoint client, string name, string why, int count);

    [LoggerMessage(7020, LogLevel.Error, "The gateway has failed in a request of {Client}. Failures since the last such line: {Count}")]
    public static partial void GatewayFailed(ILogger log, Exception cause, EndPoint client, int count);

    [LoggerMessage(7005, LogLevel.Error,
        "Connection {Id} from {Client} is closed, {Api} version {Version} of client {ClientId} failed")]
    public static partial void Failed(
        ILogger log, Exception cause, long id, string client, ApiKey api, short version, string clientId);

    [LoggerMessage(7006, LogLevel.Warning,
        "{Refused} connections refused, the last one from {Client}: {Count} are open, and the limit {Limit} is {Max}")]
    public static partial void Refused(ILogger log, int refused, string client, int count, string limit, int max);

    [LoggerMessage(7010, LogLevel.Critical, "The actor system of the listener {Name} (akka-gateway) has failed. The broker stops")]
    public static partial void ListenerFailed(ILogger log, Exception? cause, string name);
}
