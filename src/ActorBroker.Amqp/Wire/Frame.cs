using System.Buffers.Binary;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Wire;

internal enum FrameType : byte { Method = 1, Header = 2, Body = 3, Heartbeat = 8 }

/// <summary>One frame, within the received bytes.</summary>
internal readonly ref struct Frame(FrameType type, ushort channel, ReadOnlySpan<byte> payload)
{
    /// <summary>A frame has its type, channel and size before the payload, and <see cref="End"/> after it.</summary>
    public const int OverheadBytes = 8;

    /// <summary>The range in which a client can choose the size of the largest frame.</summary>
    public const int MinBytes = 4096, MaxBytes = 128 << 10;

    /// <summary>A content header has the class, an unused weight and the size of the body before its properties.</summary>
    public const int BodySizeAt = 4, PropertiesAt = 12;

    public const ushort BasicClass = 60;
    public const byte End = 0xCE;

    /// <summary>The first bytes of a client.</summary>
    public static ReadOnlySpan<byte> Greeting => "AMQP\0\0\x09\x01"u8;

    public FrameType Type { get; } = type;

    public ushort Channel { get; } = channel;

    public ReadOnlySpan<byte> Payload { get; } = payload;

    public int Length => Payload.Length + OverheadBytes;

    /// <summary>The <see cref="Method.Id"/> of the frame's method, or 0 if the frame has none.</summary>
    public int MethodId => Type == FrameType.Method && BinaryPrimitives.TryReadInt32BigEndian(Payload, out var id) ? id : 0;

    /// <param name="maxBytes">The largest payload. Some clients don't count the overhead, and RabbitMQ tolerates that.</param>
    /// <returns>False if the frame is not complete yet.</returns>
    /// <exception cref="WireException">The bytes are no frame, or the frame is too large.</exception>
    public static bool TryRead(ReadOnlySpan<byte> bytes, int maxBytes, out Frame frame)
    {
        frame = default;
        if (bytes.Length < OverheadBytes - 1) return false;
        var wire = new WireReader(bytes);
        var type = (FrameType)wire.UInt8();
        var channel = wire.UInt16();
        var size = (uint)wire.Int32();
        if (type is not (FrameType.Method or FrameType.Header or FrameType.Body or FrameType.Heartbeat))
            throw new WireException($"type {type}: unknown_frame");
        if (size > maxBytes) throw new WireException($"type {(byte)type}: {{frame_too_large,{size},{maxBytes - OverheadBytes}}}");
        if (wire.Remaining <= size) return false;
        frame = new(type, channel, wire.Take((int)size));
        return wire.UInt8() == End ? true : throw new WireException($"type {(byte)type}: invalid_frame_end_marker");
    }
}
