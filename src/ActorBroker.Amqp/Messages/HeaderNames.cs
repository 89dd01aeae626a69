using System.Text;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Amqp.Messages;

/// <summary>The properties of a message, in the order of the wire.</summary>
internal enum Property
{
    ContentType, ContentEncoding, Headers, DeliveryMode, Priority, CorrelationId, ReplyTo, Expiration, MessageId, Timestamp, Type, UserId,
    AppId, ClusterId,
}

/// <summary>The names of the record headers that store a message's properties and headers.</summary>
internal static class HeaderNames
{
    /// <summary>The header of each <see cref="Property"/>. <c>amqp-types</c> has the type letter of each application header, in order. It
    /// is missing if there are such headers and all are strings.</summary>
    public static readonly byte[][] Properties = Array.ConvertAll<string, byte[]>(
        [
            "amqp-content-type", "amqp-content-encoding", "amqp-types", "amqp-delivery-mode", "amqp-priority", "amqp-correlation-id",
            "amqp-reply-to", DeliveryHeaders.ExpiresAfter, "amqp-message-id", "amqp-timestamp", "amqp-type", "amqp-user-id", "amqp-app-id",
            "amqp-cluster-id",
        ],
        Encoding.UTF8.GetBytes);

    public static readonly byte[] Exchange = Encoding.UTF8.GetBytes(QueueHeaders.Exchange);
    private static readonly byte[] DeadLetterPrefix = Encoding.UTF8.GetBytes(DeadLetterNames.Prefix);
    private static readonly byte[] Deaths = Encoding.UTF8.GetBytes(DeadLetterNames.Deaths);
    public static readonly byte[] Delay = Encoding.UTF8.GetBytes(DeliveryHeaders.After);

    private static ReadOnlySpan<byte> EscapePrefix => "amqp-header-"u8;

    public static bool IsOfDeadLetter(ReadOnlySpan<byte> name) => name.StartsWith(DeadLetterPrefix) || name.SequenceEqual(Deaths);

    public static int Flag(this Property property) => 0x8000 >> (int)property;

    /// <summary>Returns the letter of a number's type, or <c>S</c> for a short string.</summary>
    public static char TypeTag(this Property property) => property switch
    {
        Property.DeliveryMode or Property.Priority => 'B',
        Property.Timestamp => 'T',
        _ => 'S',
    };

    /// <summary>Returns the record's name for an application header, so that a client can't forge a header of the broker.</summary>
    public static ReadOnlySpan<byte> Escape(ReadOnlySpan<byte> name) => IsReserved(name) ? (byte[])[.. EscapePrefix, .. name] : name;

    /// <returns>False if the record's header is no application header.</returns>
    public static bool TryUnescape(ReadOnlySpan<byte> stored, out ReadOnlySpan<byte> name)
    {
        name = stored.StartsWith(EscapePrefix) ? stored[EscapePrefix.Length..] : stored;
        return name.Length < stored.Length || !IsReserved(stored);
    }

    /// <summary>Returns the client's name for a header that a binding names.</summary>
    public static string Unescape(string stored) =>
        TryUnescape(Encoding.UTF8.GetBytes(stored), out var name) ? Encoding.UTF8.GetString(name) : stored;

    private static bool IsReserved(ReadOnlySpan<byte> name) =>
        name.StartsWith("ab-"u8) || name.StartsWith("amqp-"u8) || name.StartsWith(DeadLetterPrefix);
}
