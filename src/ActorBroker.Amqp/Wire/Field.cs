using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Wire;

/// <summary>A value of a table or an array. The letters of the types are RabbitMQ's, which differ from the specification's.</summary>
/// <param name="value">The encoded value, without the length that precedes a string, an array or a table.</param>
internal readonly ref struct Field(char type, ReadOnlySpan<byte> value)
{
    /// <summary>The limit of nested tables and arrays protects the stacks of the broker and of the consumers.</summary>
    public const int MaxDepth = 32;

    private const int Variable = -1, Unknown = -2;

    public char Type { get; } = type;

    public ReadOnlySpan<byte> Value { get; } = value;

    /// <summary>False for the result of a search that has found nothing.</summary>
    public bool Exists => Type != default;

    public bool IsTrue => Type == 't' && Value[0] != 0;

    public string? Text => Type == 'S' && Utf8.IsValid(Value) ? Encoding.UTF8.GetString(Value) : null;

    public long? Integer => Type switch
    {
        'b' => (sbyte)Value[0],
        'B' => Value[0],
        's' => BinaryPrimitives.ReadInt16BigEndian(Value),
        'u' => BinaryPrimitives.ReadUInt16BigEndian(Value),
        'I' => BinaryPrimitives.ReadInt32BigEndian(Value),
        'i' => BinaryPrimitives.ReadUInt32BigEndian(Value),
        'l' or 'L' or 'T' => BinaryPrimitives.ReadInt64BigEndian(Value),
        _ => null,
    };

    /// <summary>Returns the bytes of each value of a type, or a negative number if the type has no fixed size.</summary>
    public static int SizeOf(char type) => type switch
    {
        'V' => 0,
        't' or 'b' or 'B' => 1,
        's' or 'u' => 2,
        'I' or 'i' or 'f' => 4,
        'D' => 5,
        'l' or 'L' or 'd' or 'T' => 8,
        'S' or 'x' or 'A' or 'F' => Variable,
        _ => Unknown,
    };

    /// <summary>Reads a value without checking its nested values.</summary>
    public static Field Read(scoped ref WireReader wire)
    {
        var type = (char)wire.UInt8();
        return new(type, SizeOf(type) == Variable ? wire.LongBytes() : wire.Take(SizeOf(type)));
    }

    /// <summary>Checks the value and all nested values. It throws nothing, because a record may have thousands of forged values.</summary>
    public bool IsValid(int depth = MaxDepth)
    {
        if (Type is not ('A' or 'F')) return SizeOf(Type) == Variable || SizeOf(Type) == Value.Length;
        if (depth == 0) return false;
        for (var rest = Value; !rest.IsEmpty;)
        {
            var at = Type == 'F' ? 1 + rest[0] : 0;
            if (at >= rest.Length) return false;
            var inner = (char)rest[at++];
            var size = SizeOf(inner);
            if (size == Variable && BinaryPrimitives.TryReadInt32BigEndian(rest[at..], out var given))
            {
                size = given;
                at = at + 4;
            }

            if (size < 0 || size > rest.Length - at || !new Field(inner, rest.Slice(at, size)).IsValid(depth - 1)) return false;
            rest = rest[(at + size)..];
        }

        return true;
    }

    public void Write(WireWriter wire)
    {
        wire.UInt8((byte)Type);
        if (SizeOf(Type) == Variable) wire.Int32(Value.Length);
        wire.Raw(Value);
    }
}
