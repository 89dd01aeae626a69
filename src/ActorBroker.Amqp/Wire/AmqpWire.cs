using System.Text;
using System.Text.Unicode;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Wire;

/// <summary>The frames and primitives that AMQP has in addition to those of Kafka's protocol.</summary>
internal static class AmqpWire
{
    public static ReadOnlySpan<byte> ShortBytes(this scoped ref WireReader wire) => wire.Take(wire.UInt8());

    public static ReadOnlySpan<byte> LongBytes(this scoped ref WireReader wire) => wire.Take(wire.Int32());

    /// <summary>Refuses invalid UTF-8, because the replacement characters would make different names equal.</summary>
    public static string ShortString(this ref WireReader wire) => wire.ShortBytes() is var bytes && Utf8.IsValid(bytes)
        ? Encoding.UTF8.GetString(bytes)
        : throw new WireException("A name or routing key is not valid UTF-8.");

    public static byte[] LongString(this ref WireReader wire) => wire.LongBytes().ToArray();

    public static FieldTable Table(this ref WireReader wire) => FieldTable.Read(wire.LongBytes());

    public static void ShortBytes(this WireWriter wire, ReadOnlySpan<byte> bytes)
    {
        wire.UInt8(checked((byte)bytes.Length));
        wire.Raw(bytes);
    }

    public static void ShortString(this WireWriter wire, string text)
    {
        Span<byte> bytes = stackalloc byte[byte.MaxValue];
        wire.ShortBytes(bytes[..Encoding.UTF8.GetBytes(text, bytes)]);
    }

    public static void LongString(this WireWriter wire, ReadOnlySpan<byte> bytes) => wire.Bytes(bytes, flexible: false);

    public static void Table(this WireWriter wire, FieldTable table) => wire.LongString(table.Bytes);

    public static void Method(this WireWriter wire, ushort channel, Method method)
    {
        var start = wire.Begin(FrameType.Method, channel);
        wire.Int32(method.Id);
        method.WriteFields(wire);
        wire.End(start);
    }

    /// <summary>Writes the frames that follow a method with content.</summary>
    /// <param name="properties">The two bytes of flags, and the properties that they announce.</param>
    public static void Content(this WireWriter wire, ushort channel, ReadOnlySpan<byte> properties, ReadOnlySpan<byte> body, int frameMax)
    {
        var start = wire.Begin(FrameType.Header, channel);
        wire.UInt16(Frame.BasicClass);
        wire.UInt16(0);
        wire.Int64(body.Length);
        wire.Raw(properties);
        wire.End(start);
        while (!body.IsEmpty)
        {
            var length = Math.Min(body.Length, frameMax - Frame.OverheadBytes);
            wire.Framed(FrameType.Body, channel, body[..length]);
            body = body[length..];
        }
    }

    public static void Framed(this WireWriter wire, FrameType type, ushort channel, ReadOnlySpan<byte> payload)
    {
        var start = wire.Begin(type, channel);
        wire.Raw(payload);
        wire.End(start);
    }

    private static int Begin(this WireWriter wire, FrameType type, ushort channel)
    {
        wire.UInt8((byte)type);
        wire.UInt16(channel);
        return wire.BeginFrame();
    }

    private static void End(this WireWriter wire, int start)
    {
        wire.EndFrame(start);
        wire.UInt8(Frame.End);
    }
}
