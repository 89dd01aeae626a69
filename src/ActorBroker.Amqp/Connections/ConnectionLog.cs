using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Security;
using ActorBroker.Diagnostics;
using ActorBroker.Security;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Amqp.Connections;

/// <summary>Logs why connections and channels end, at a limited rate, so that a client can't fill the log. Thread-safe.</summary>
internal sealed partial class ConnectionLog(ILogger log, TimeProvider time)
{
    private const int MaxLength = 300;

    private readonly RepeatedEvent _closed = new(time, lines: 5);
    private readonly RepeatedEvent _refused = new(time, lines: 5);
    private readonly RepeatedEvent _failed = new(time);

    public void Closed(ClientConnection client, string why)
    {
        if (_closed.Occurred(out var count)) Closed(log, client.Id, client.Address, Printable(why), count);
    }

    public void Refused(ClientConnection client, int channel, string why)
    {
        if (_refused.Occurred(out var count)) Refused(log, channel, client.Id, client.Address, Printable(why), count);
    }

    /// <summary>Returns the error for the client. Logs the exception if it is a fault of the broker.</summary>
    public AmqpException ErrorOf(ClientConnection client, Exception cause)
    {
        if (AmqpException.Of(cause) is { } error) return error;
        if (_failed.Occurred(out var count)) Failed(log, cause, client.Id, client.Address, count);
        return ReplyCode.InternalError.Because("see the broker log for details");
    }

    private static string Printable(string text) => PrintableText.Of(text[..Math.Min(text.Length, MaxLength)].TrimEnd('.'));

    [LoggerMessage(7701, LogLevel.Warning,
        "Closed AMQP connection {Id} from {Client}: {Why}. Connections closed with errors since last report: {Count}")]
    private static partial void Closed(ILogger log, long id, string client, string why, int count);

    [LoggerMessage(7702, LogLevel.Information,
        "Closed channel {Channel} on AMQP connection {Id} from {Client}: {Why}. Channels closed since last report: {Count}")]
    private static partial void Refused(ILogger log, int channel, long id, string client, string why, int count);

    [LoggerMessage(7703, LogLevel.Error, "AMQP connection {Id} from {Client} failed. Failures since last report: {Count}")]
    private static partial void Failed(ILogger log, Exception cause, long id, string client, int count);
}
