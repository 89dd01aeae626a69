using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Wire;

internal enum ReplyCode : ushort
{
    NoRoute = 312,
    ConnectionForced = 320,
    AccessRefused = 403,
    NotFound = 404,
    ResourceLocked = 405,
    PreconditionFailed = 406,
    FrameError = 501,
    CommandInvalid = 503,
    ChannelError = 504,
    UnexpectedFrame = 505,
    ResourceError = 506,
    NotAllowed = 530,
    NotImplemented = 540,
    InternalError = 541,
}

/// <summary>An error that ends a channel or a connection. AMQP has no other way to refuse a method.</summary>
/// <remarks>The texts follow RabbitMQ's, because frameworks search them for words such as <c>inequivalent arg</c>.</remarks>
internal sealed class AmqpException(ReplyCode code, string why)
    : Exception(Shorten($"{JsonNamingPolicy.SnakeCaseUpper.ConvertName(code.ToString())} - {why}"))
{
    public ReplyCode Code { get; } = code;

    /// <summary>The <see cref="Method.Id"/> of the method that has failed, or 0.</summary>
    public int Cause { get; set; }

    public bool EndsOnlyChannel => Code is >= ReplyCode.AccessRefused and <= ReplyCode.PreconditionFailed;

    /// <summary>Returns the error for a client's fault, or null if the exception is a fault of the broker.</summary>
    public static AmqpException? Of(Exception e) => e is WireException ? ReplyCode.FrameError.Because(e.Message) : e as AmqpException;

    private static string Shorten(string text)
    {
        if (Encoding.UTF8.GetByteCount(text) <= byte.MaxValue) return text;
        Utf8.FromUtf16(text, stackalloc byte[byte.MaxValue - 3], out var fitting, out _);
        return text[..fitting] + "...";
    }
}

internal static class ReplyCodes
{
    public static AmqpException Because(this ReplyCode code, string why) => new(code, why);
}
