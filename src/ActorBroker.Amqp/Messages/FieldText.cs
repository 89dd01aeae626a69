using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using ActorBroker.Amqp.Wire;

namespace ActorBroker.Amqp.Messages;

/// <summary>Converts between a typed value and the value of a record header. Numbers and flags become text, so that Kafka clients can
/// read them. Strings keep their bytes; decimals, arrays and tables keep AMQP's encoding.</summary>
internal static class FieldText
{
    /// <summary>The size of the buffer that the methods need for a number.</summary>
    public const int BufferBytes = 32;

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    public static string Of(Field field) => Encoding.UTF8.GetString(Of(field, stackalloc byte[BufferBytes]));

    public static ReadOnlySpan<byte> Of(Field field, Span<byte> buffer) => field.Type switch
    {
        't' => field.IsTrue ? "true"u8 : "false"u8,
        'f' => Format(BinaryPrimitives.ReadSingleBigEndian(field.Value), buffer),
        'd' => Format(BinaryPrimitives.ReadDoubleBigEndian(field.Value), buffer),
        _ => field.Integer is { } number ? Format(number, buffer) : field.Value,
    };

    /// <summary>Returns a value of this type, or a string if a Kafka client has written something else.</summary>
    public static Field Parse(char type, ReadOnlySpan<byte> text, Span<byte> buffer)
    {
        switch (type)
        {
            case 't' when text.SequenceEqual("true"u8) || text.SequenceEqual("false"u8):
                return new(type, text[0] == 't' ? "\x01"u8 : "\0"u8);
            case 'f' when float.TryParse(text, Invariant, out var single):
                BinaryPrimitives.WriteSingleBigEndian(buffer, single);
                return new(type, buffer[..sizeof(float)]);
            case 'd' when double.TryParse(text, Invariant, out var real):
                BinaryPrimitives.WriteDoubleBigEndian(buffer, real);
                return new(type, buffer[..sizeof(double)]);
            case 'b' or 'B' or 's' or 'u' or 'I' or 'i' or 'l' or 'L' or 'T' when long.TryParse(text, Invariant, out var number):
                BinaryPrimitives.WriteInt64BigEndian(buffer, number);
                var narrowed = new Field(type, buffer[(sizeof(long) - Field.SizeOf(type))..sizeof(long)]);
                return narrowed.Integer == number ? narrowed : new('S', text);
            case 'x' or 'D' or 'A' or 'F' when new Field(type, text).IsValid():
                return new(type, text);
            default:
                return new('S', text);
        }
    }

    public static ReadOnlySpan<byte> Format<T>(T number, Span<byte> buffer) where T : IUtf8SpanFormattable
    {
        number.TryFormat(buffer, out var length, default, Invariant);
        return buffer[..length];
    }
}
