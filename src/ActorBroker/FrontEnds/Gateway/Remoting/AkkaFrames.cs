using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace ActorBroker.Gateway.Remoting;

/// <summary>The serialized form of a message.</summary>
internal readonly ref struct Payload(ReadOnlySpan<byte> content, int serializer, ReadOnlySpan<byte> manifest)
{
    public ReadOnlySpan<byte> Content { get; } = content;

    public int Serializer { get; } = serializer;

    public ReadOnlySpan<byte> Manifest { get; } = manifest;

    public static Payload Read(ProtobufFields fields)
    {
        var payload = new Payload(fields.Bytes(1), fields.Number(2), fields.Bytes(3));
        fields.End();
        return payload;
    }

    public bool Is(int serializer, ReadOnlySpan<byte> manifest) => Serializer == serializer && Manifest.SequenceEqual(manifest);
}

/// <summary>A message with the paths of its actors.</summary>
internal readonly ref struct Envelope
{
    /// <summary>Only system messages have another sequence number.</summary>
    public const ulong NoSequence = ulong.MaxValue;

    public Envelope(ProtobufFields fields)
    {
        Recipient = fields.Message(1).Bytes(1);
        Payload = Payload.Read(fields.Message(2));
        Sender = fields.Message(4).Bytes(1);
        Sequence = fields.Fixed64(5);
        fields.End();
    }

    public ReadOnlySpan<byte> Recipient { get; }

    public Payload Payload { get; }

    /// <summary>The path of the sender. It is empty if the message has no sender.</summary>
    public ReadOnlySpan<byte> Sender { get; }

    public ulong Sequence { get; }
}

/// <summary>Writes frames of Akka.Remote, each with its size before it. The field numbers are those of Akka's WireFormats.proto and
/// ContainerFormats.proto.</summary>
internal static class AkkaFrames
{
    public const int SizeBytes = sizeof(int);

    /// <summary>The commands of a connection.</summary>
    public const int Associate = 1, Heartbeat = 3;

    /// <summary>The ids of Akka's serializers.</summary>
    public const int SelectionSerializer = 6, MiscSerializer = 16;

    private const int VarintType = 0, Fixed64Type = 1, BytesType = 2;

    /// <param name="frame">A frame without its size.</param>
    public static bool HasMessage(ReadOnlySpan<byte> frame) => new ProtobufFields(frame).Has(1);

    public static byte[] Command(int command) => Framed(Field(2, Number(1, (ulong)command)));

    public static byte[] Handshake(string system, string host, int port, string protocol, ulong uid)
    {
        byte[] origin = [.. Field(1, system), .. Field(2, host), .. Number(3, (ulong)port), .. Field(4, protocol)];
        return Framed(Field(2, [.. Number(1, Associate), .. Field(2, [.. Field(1, origin), .. Fixed64(2, uid)])]));
    }

    /// <summary>Acknowledges the system messages up to this sequence number.</summary>
    public static byte[] Acknowledgement(ulong sequence) => Framed(Field(1, Field(1, Fixed64(1, sequence))));

    /// <summary>Writes a message with a single copy of its content.</summary>
    /// <param name="sender">The path of the sender. It is empty if the message has no sender.</param>
    public static byte[] Message(ReadOnlySpan<byte> recipient, in Payload payload, ReadOnlySpan<byte> sender)
    {
        var serializer = (ulong)payload.Serializer;
        var message = SizeOf(payload.Content.Length) + 1 + VarintSize(serializer) + SizeOf(payload.Manifest.Length);
        var envelope = SizeOf(SizeOf(recipient.Length)) + SizeOf(message) + (sender.IsEmpty ? 0 : SizeOf(SizeOf(sender.Length)))
            + 1 + sizeof(ulong);
        var frame = new byte[SizeBytes + SizeOf(SizeOf(envelope))];
        BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length - SizeBytes);
        var rest = Begin(Begin(frame.AsSpan(SizeBytes), 1, SizeOf(envelope)), 2, envelope);
        rest = Put(Begin(rest, 1, SizeOf(recipient.Length)), 1, recipient);
        rest = Put(Begin(rest, 2, message), 1, payload.Content);
        rest = Put(Varint(Tag(rest, 2, VarintType), serializer), 3, payload.Manifest);
        if (!sender.IsEmpty) rest = Put(Begin(rest, 4, SizeOf(sender.Length)), 1, sender);
        BinaryPrimitives.WriteUInt64LittleEndian(Tag(rest, 5, Fixed64Type), Envelope.NoSequence);
        return frame;
    }

    public static byte[] Framed(ReadOnlySpan<byte> body)
    {
        var frame = new byte[SizeBytes + body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, body.Length);
        body.CopyTo(frame.AsSpan(SizeBytes));
        return frame;
    }

    public static byte[] Field(int number, ReadOnlySpan<byte> content)
    {
        var field = new byte[SizeOf(content.Length)];
        Put(field, number, content);
        return field;
    }

    public static byte[] Number(int number, ulong value)
    {
        var field = new byte[1 + VarintSize(value)];
        Varint(Tag(field, number, VarintType), value);
        return field;
    }

    private static byte[] Field(int number, string text) => Field(number, Encoding.UTF8.GetBytes(text));

    private static byte[] Fixed64(int number, ulong value)
    {
        var field = new byte[1 + sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(Tag(field, number, Fixed64Type), value);
        return field;
    }

    /// <summary>Returns the size of a field with this many bytes of content.</summary>
    private static int SizeOf(int contentBytes) => 1 + VarintSize((ulong)contentBytes) + contentBytes;

    private static int VarintSize(ulong value) => (BitOperations.Log2(value) / 7) + 1;

    private static Span<byte> Put(Span<byte> to, int number, ReadOnlySpan<byte> content)
    {
        to = Begin(to, number, content.Length);
        content.CopyTo(to);
        return to[content.Length..];
    }

    private static Span<byte> Begin(Span<byte> to, int number, int contentBytes) => Varint(Tag(to, number, BytesType), (ulong)contentBytes);

    private static Span<byte> Tag(Span<byte> to, int number, int type) => Varint(to, (ulong)((number << 3) | type));

    private static Span<byte> Varint(Span<byte> to, ulong value)
    {
        var count = 0;
        for (; value >= 0x80; value >>= 7) to[count++] = (byte)(value | 0x80);
        to[count] = (byte)value;
        return to[(count + 1)..];
    }
}
