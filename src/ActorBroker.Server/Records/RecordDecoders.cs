using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Records;

/// <summary>A key, a value or a header in a form that people can read.</summary>
/// <param name="Format">The name of the form, such as <c>json</c> or <c>int64</c>.</param>
/// <param name="IsTruncated">True if the text shows only the beginning.</param>
internal sealed record DecodedField(string Format, string Text, bool IsTruncated = false)
{
    /// <param name="maxBytes">The number of bytes after which the text is truncated.</param>
    public static DecodedField OfText(string format, byte[] utf8, int maxBytes)
    {
        var length = Math.Min(utf8.Length, maxBytes);
        while (length < utf8.Length && length > 0 && (utf8[length] & 0xC0) == 0x80) length--; // Do not split a character.
        return new(format, Encoding.UTF8.GetString(utf8, 0, length), length < utf8.Length);
    }

    /// <inheritdoc cref="OfText" path="/param"/>
    public static DecodedField? Of(SchemaValue? value, int maxBytes) => value is null ? null : OfText(value.Format, value.Json, maxBytes);
}

/// <summary>Recognizes one family of formats. Formats with a schema need a lookup, and use <see cref="SchemaDecoder"/>.</summary>
internal interface IRecordDecoder
{
    /// <summary>Returns the forms that the bytes have, the most likely first. It must not throw, whatever the bytes are.</summary>
    /// <param name="maxBytes">The number of bytes after which a text is truncated.</param>
    IEnumerable<DecodedField> Decode(string topic, byte[] bytes, int maxBytes);
}

/// <summary>Detects how to show the bytes of a record: as JSON, text, a big-endian number, or hex.</summary>
internal sealed class RecordDecoders(params IRecordDecoder[] decoders)
{
    public static RecordDecoders BuiltIn { get; } = new(new TextDecoder(), new NumberDecoder());

    /// <summary>Returns all forms, the most likely first. The last one is always hex.</summary>
    /// <inheritdoc cref="IRecordDecoder.Decode" path="/param"/>
    public IEnumerable<DecodedField> Decode(string topic, byte[] bytes, int maxBytes)
    {
        foreach (var form in decoders.SelectMany(decoder => decoder.Decode(topic, bytes, maxBytes))) yield return form;
        yield return new("hex", Convert.ToHexStringLower(bytes, 0, Math.Min(bytes.Length, maxBytes)), bytes.Length > maxBytes);
    }

    /// <summary>Returns the most likely form, or null for a null key or value.</summary>
    /// <inheritdoc cref="IRecordDecoder.Decode" path="/param"/>
    public DecodedField? Detect(string topic, byte[]? bytes, int maxBytes) => bytes is null ? null : Decode(topic, bytes, maxBytes).First();

    private sealed class TextDecoder : IRecordDecoder
    {
        /// <summary>Small numbers are valid UTF-8 too, but unlike text they have these control characters.</summary>
        private static readonly SearchValues<byte> Binary = SearchValues.Create([.. Enumerable.Range(0, 9).Select(b => (byte)b)]);

        public IEnumerable<DecodedField> Decode(string topic, byte[] bytes, int maxBytes)
        {
            if (!Utf8.IsValid(bytes) || bytes.AsSpan().ContainsAny(Binary)) yield break;
            var text = DecodedField.OfText("text", bytes, maxBytes);
            if (IsJson(bytes)) yield return text with { Format = "json" };
            yield return text;
        }

        private static bool IsJson(ReadOnlySpan<byte> bytes)
        {
            if (bytes.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..]) return false;
            var reader = new Utf8JsonReader(bytes);
            try
            {
                return reader.Read() && reader.TrySkip() && !reader.Read();
            }
            catch (JsonException)
            {
                return false; // The text only begins like JSON.
            }
        }
    }

    /// <summary>The numbers of Kafka's serializers. The bytes of a common float make an unusually large integer, which tells them
    /// apart.</summary>
    private sealed class NumberDecoder : IRecordDecoder
    {
        public IEnumerable<DecodedField> Decode(string topic, byte[] bytes, int maxBytes) => bytes.Length switch
        {
            sizeof(short) => [Form("int16", BinaryPrimitives.ReadInt16BigEndian(bytes))],
            sizeof(int) =>
                [Form("int32", BinaryPrimitives.ReadInt32BigEndian(bytes)), Form("float32", BinaryPrimitives.ReadSingleBigEndian(bytes))],
            sizeof(long) => EightBytes(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadDoubleBigEndian(bytes)),
            _ => [],
        };

        private static DecodedField[] EightBytes(long integer, double real) => Math.Abs(real) is > 1e-9 and < 1e15
            ? [Form("float64", real), Form("int64", integer)]
            : [Form("int64", integer), Form("float64", real)];

        private static DecodedField Form(string format, IFormattable number) =>
            new(format, number.ToString(null, CultureInfo.InvariantCulture));
    }
}
