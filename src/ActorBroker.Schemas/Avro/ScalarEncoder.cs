using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>The two ways in which JSON represents an Avro value.</summary>
internal enum JsonForm
{
    /// <summary>What <see cref="PayloadDecoder"/> writes: bytes are Base64, and logical types are readable.</summary>
    Plain,

    /// <summary>A field's default in a schema: each byte is one character, and logical types are in their underlying form.</summary>
    Default,
}

/// <summary>Encodes the JSON values of all types that don't contain other types.</summary>
internal static class ScalarEncoder
{
    /// <returns>False if the value doesn't match the type, in which case nothing was written.</returns>
    public static bool TryWrite(AvroWriter writer, AvroType type, JsonElement value, JsonForm form)
    {
        var logical = form == JsonForm.Plain ? type.Logical : default;
        switch (type.Kind)
        {
            case AvroKind.Null:
                return value.ValueKind == JsonValueKind.Null;
            case AvroKind.Boolean when value.ValueKind is JsonValueKind.True or JsonValueKind.False:
                writer.WriteFixed([value.GetBoolean() ? (byte)1 : (byte)0]);
                return true;
            case AvroKind.Int or AvroKind.Long when Integer(value, logical) is { } integer:
                if (type.Kind == AvroKind.Int && integer is < int.MinValue or > int.MaxValue) return false;
                writer.WriteLong(integer);
                return true;
            case AvroKind.Float when FloatingPoint<float>(value, form) is { } single:
                writer.WriteFloat(single);
                return true;
            case AvroKind.Double when FloatingPoint<double>(value, form) is { } number:
                writer.WriteDouble(number);
                return true;
            case AvroKind.String when value.AsString() is { } text:
                writer.WriteString(text);
                return true;
            case AvroKind.Enum when value.AsString() is { } symbol && ((EnumType)type).Symbols.TryGetValue(symbol, out var index):
                writer.WriteLong(index);
                return true;
            case AvroKind.Bytes when Bytes(value, logical, sizeBytes: 0, form) is { } bytes:
                writer.WriteBytes(bytes);
                return true;
            case AvroKind.Fixed when ((FixedType)type).SizeBytes is var size && Bytes(value, logical, size, form) is { } bytes:
                if (bytes.Length != size) return false;
                writer.WriteFixed(bytes);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Describes the plain JSON values that a type accepts.</summary>
    public static string Expected(AvroType type) => type switch
    {
        { Logical.IsTemporal: true } => $"a {type.Logical} such as \"{TemporalText.Format(0, type.Logical)}\"",
        { Logical.Kind: LogicalKind.Decimal } => $"a {type.Logical} as a JSON number without quotes",
        { Logical.Kind: not LogicalKind.None } => $"a {type.Logical}",
        { Kind: AvroKind.Bytes } => "a Base64 string",
        FixedType fixedType => $"a Base64 string of {fixedType.SizeBytes} bytes",
        EnumType => $"a symbol of {type}",
        _ => type.ToString(),
    };

    private static long? Integer(JsonElement value, LogicalType logical)
    {
        if (value.ValueKind == JsonValueKind.Number) return value.TryGetInt64(out var number) ? number : null;
        if (!logical.IsTemporal || value.AsString() is not { } text) return null;

        // The decoder writes the out-of-range values of these types as strings of digits.
        var allowsDigits = logical.Kind is LogicalKind.Time or LogicalKind.LocalTimestamp;
        return allowsDigits && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var underlying)
            ? underlying
            : TemporalText.Parse(text, logical);
    }

    /// <summary>Parses the text directly as <typeparamref name="T"/>, because rounding to a double first can change a float.</summary>
    private static T? FloatingPoint<T>(JsonElement value, JsonForm form)
        where T : struct, System.Numerics.IFloatingPointIeee754<T>
    {
        var isNumber = value.ValueKind == JsonValueKind.Number;
        var text = isNumber ? value.GetRawText() : value.AsString();
        if (!T.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)) return null;
        if (form == JsonForm.Default) return number;
        var isValid = isNumber ? T.IsFinite(number) : text is "NaN" or "Infinity" or "-Infinity";
        return isValid ? number : null;
    }

    private static byte[]? Bytes(JsonElement value, LogicalType logical, int sizeBytes, JsonForm form)
    {
        if (logical.Kind == LogicalKind.Decimal)
            return value.ValueKind == JsonValueKind.Number ? DecimalText.Parse(value.GetRawText(), logical, sizeBytes) : null;
        if (value.AsString() is not { } text) return null;
        if (logical.Kind == LogicalKind.Uuid) return Guid.TryParseExact(text, "D", out var uuid) ? uuid.ToByteArray(bigEndian: true) : null;
        if (form == JsonForm.Default) return text.All(character => character <= byte.MaxValue) ? Encoding.Latin1.GetBytes(text) : null;
        return Base64.IsValid(text) ? Convert.FromBase64String(text) : null;
    }
}
