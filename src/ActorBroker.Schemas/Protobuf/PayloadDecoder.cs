using System.Text;
using System.Text.Json;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Writes a message as JSON. <see cref="PayloadValidator"/> must have accepted it, which bounds the recursion.</summary>
internal sealed class PayloadDecoder
{
    /// <summary>Two bytes of payload can stand for a message with thousands of default values, so the output needs a limit.</summary>
    private const long BaseOutputBytes = 16 << 20;
    private const long OutputBytesPerPayloadByte = 64;

    /// <summary><see cref="Utf8JsonWriter"/> rejects longer values, and escaping can multiply their length by six.</summary>
    private const int MaxValueBytes = 100_000_000;

    private readonly Utf8JsonWriter _json;

    /// <summary>The highest position that the output may reach.</summary>
    private readonly long _outputLimit;

    private PayloadDecoder(Utf8JsonWriter json, int payloadBytes)
    {
        _json = json;
        _outputLimit = OutputPosition + Math.Min(BaseOutputBytes + OutputBytesPerPayloadByte * payloadBytes, 1 << 30);
    }

    private long OutputPosition => _json.BytesCommitted + _json.BytesPending;

    public static void Decode(ProtoMessage message, ReadOnlySpan<byte> body, Utf8JsonWriter json)
    {
        if (body.Length > MaxValueBytes) throw new InvalidPayloadException($"Messages larger than {MaxValueBytes} bytes can't be decoded.");
        new PayloadDecoder(json, body.Length).WriteMessage(message, [new WireValue(0, body.ToArray())]);
    }

    private void WriteMessage(ProtoMessage message, IReadOnlyList<WireValue> parts)
    {
        var fields = FieldValues.Read(parts, message.Find);
        if (message.Kind == MessageKind.Wrapper)
        {
            WriteValue(message.Fields[0], ValuesOf(fields, 1));
            return;
        }
        if (message.Kind == MessageKind.Timestamp && Timestamps.Format((long)BitsOf(fields, 1), (int)BitsOf(fields, 2)) is { } time)
        {
            _json.WriteStringValue(time);
            return;
        }

        foreach (var field in message.WithoutPresence)
        {
            if (!fields.ContainsKey(field.Number)) fields.Add(field.Number, new FieldValues(field, []));
        }
        _json.WriteStartObject();
        foreach (var values in fields.Values) WriteField(values);
        _json.WriteEndObject();
    }

    private void WriteField(FieldValues values)
    {
        var field = values.Field;
        CheckOutputSize(field);
        _json.WritePropertyName(field.Name);
        if (field.IsMap) WriteMap(field.Message!, values.Values);
        else if (field.IsRepeated) WriteArray(values);
        else WriteValue(field, values.Values);
    }

    private void WriteArray(FieldValues values)
    {
        _json.WriteStartArray();
        foreach (var element in values.Elements()) WriteValue(values.Field, [element]);
        _json.WriteEndArray();
    }

    private void WriteMap(ProtoMessage entryType, List<WireValue> entries)
    {
        var keyField = entryType.Fields[0];
        var map = new OrderedDictionary<string, List<WireValue>>();
        foreach (var entry in entries)
        {
            var fields = FieldValues.Read([entry], entryType.Find);
            var key = ValuesOf(fields, 1).LastOrDefault();
            map[keyField.IsNumeric ? Scalars.Format(keyField, key.Bits) : Encoding.UTF8.GetString(key.Bytes.Span)] = ValuesOf(fields, 2);
        }
        _json.WriteStartObject();
        foreach (var (key, value) in map)
        {
            _json.WritePropertyName(key);
            WriteValue(entryType.Fields[1], value);
        }
        _json.WriteEndObject();
    }

    /// <param name="occurrences">Empty for the type's default value.</param>
    private void WriteValue(ProtoField field, List<WireValue> occurrences)
    {
        CheckOutputSize(field);
        var (bits, bytes) = occurrences.Count > 0 ? occurrences[^1] : new WireValue((ulong)(field.Enum?.Default ?? 0), default);
        switch (field.Type)
        {
            case ProtoType.Message or ProtoType.Group:
                WriteMessage(field.Message!, occurrences);
                break;
            case ProtoType.String:
                // proto2 allows invalid UTF-8, which this conversion replaces with U+FFFD.
                _json.WriteStringValue(Encoding.UTF8.GetString(bytes.Span));
                break;
            case ProtoType.Bytes:
                _json.WriteBase64StringValue(bytes.Span);
                break;
            case ProtoType.Bool:
                _json.WriteBooleanValue(bits != 0);
                break;
            case ProtoType.Enum:
                // An undeclared number is also a string, so that the field has one JSON type.
                _json.WriteStringValue(Scalars.Format(field, bits));
                break;
            case ProtoType.Float or ProtoType.Double:
                WriteReal(Scalars.ToReal(field.Type, bits), isFloat: field.Type == ProtoType.Float);
                break;
            case ProtoType.Uint64 or ProtoType.Fixed64:
                _json.WriteNumberValue(bits);
                break;
            default:
                _json.WriteNumberValue((long)Scalars.ToInteger(field.Type, bits));
                break;
        }
    }

    private void WriteReal(double value, bool isFloat)
    {
        if (!double.IsFinite(value)) _json.WriteStringValue(double.IsNaN(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity");
        else if (isFloat) _json.WriteNumberValue((float)value);
        else _json.WriteNumberValue(value);
    }

    private void CheckOutputSize(ProtoField field)
    {
        if (OutputPosition > _outputLimit)
            throw new InvalidPayloadException($"The decoded JSON is too large for the size of the payload, at '{field.FullName}'.");
    }

    private static List<WireValue> ValuesOf(SortedDictionary<int, FieldValues> fields, int number) =>
        fields.GetValueOrDefault(number)?.Values ?? [];

    private static ulong BitsOf(SortedDictionary<int, FieldValues> fields, int number) => ValuesOf(fields, number).LastOrDefault().Bits;
}
