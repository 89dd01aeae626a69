using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Management;

/// <summary>Converts between JSON and AMQP's tables and message properties, in the notation of RabbitMQ's HTTP API.</summary>
internal static class JsonFields
{
    /// <summary>The largest JSON text of a table or of properties. AMQP limits both to one frame.</summary>
    public const int MaxBytes = Frame.MaxBytes;

    private static readonly string[] PropertyNames =
        Array.ConvertAll(Enum.GetNames<Property>(), JsonNamingPolicy.SnakeCaseLower.ConvertName);

    /// <param name="json">An object in UTF-8, or null for an empty table.</param>
    /// <exception cref="AmqpException">The text is not a JSON object that fits into a frame.</exception>
    public static FieldTable ToTable(byte[]? json) => json is null ? default : FieldTable.Read(Encode(json, "arguments", WriteEntries));

    /// <returns>The flags and properties of a content header.</returns>
    /// <inheritdoc cref="ToTable"/>
    public static byte[] ToProperties(byte[]? json) => json is null ? [0, 0] : Encode(json, "properties", WriteProperties);

    /// <param name="properties">The valid flags and properties of a content header.</param>
    /// <returns>An object in UTF-8.</returns>
    public static byte[] FromProperties(ReadOnlySpan<byte> properties)
    {
        using var bytes = new MemoryStream();
        using var json = new Utf8JsonWriter(bytes);
        var wire = new WireReader(properties);
        var flags = wire.UInt16();
        json.WriteStartObject();
        for (var property = Property.ContentType; property <= Property.ClusterId; property++)
        {
            if ((flags & property.Flag()) == 0) continue;
            json.WritePropertyName(PropertyNames[(int)property]);
            var type = property.TypeTag();
            if (property == Property.Headers) WriteJson(json, new('F', wire.LongBytes()));
            else WriteJson(json, new(type, type == 'S' ? wire.ShortBytes() : wire.Take(Field.SizeOf(type))));
        }

        json.WriteEndObject();
        json.Flush();
        return bytes.ToArray();
    }

    /// <exception cref="AmqpException">The text does not fit into a short string.</exception>
    public static string CheckShort(string text, string what) => Encoding.UTF8.GetByteCount(text) <= byte.MaxValue
        ? text
        : throw ReplyCode.PreconditionFailed.Because($"{what} is longer than {byte.MaxValue} bytes");

    private static byte[] Encode(byte[] json, string what, Action<WireWriter, JsonElement> write)
    {
        if (json.Length > MaxBytes) throw ReplyCode.PreconditionFailed.Because($"the {what} exceed {MaxBytes} bytes");
        try
        {
            using var document = JsonDocument.Parse(json, new() { MaxDepth = Field.MaxDepth });
            return WireWriter.ToBytes(wire => write(wire, document.RootElement));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException) // A value has the wrong type.
        {
            throw ReplyCode.PreconditionFailed.Because($"invalid {what}: {e.Message}");
        }
    }

    private static void WriteProperties(WireWriter wire, JsonElement properties)
    {
        var given = new SortedDictionary<Property, JsonElement>();
        foreach (var each in properties.EnumerateObject())
        {
            var index = Array.IndexOf(PropertyNames, each.Name);
            if (index < 0) throw new FormatException($"unknown property '{each.Name}'");
            if (each.Value.ValueKind is not JsonValueKind.Null) given[(Property)index] = each.Value;
        }

        wire.UInt16((ushort)given.Keys.Sum(property => property.Flag()));
        foreach (var (property, value) in given)
        {
            if (property == Property.Headers) WriteTable(wire, value);
            else if (property.TypeTag() == 'B') wire.UInt8(value.GetByte());
            else if (property.TypeTag() == 'T') wire.Int64(value.GetInt64());
            else wire.ShortString(CheckShort(value.GetString()!, PropertyNames[(int)property]));
        }
    }

    private static void WriteTable(WireWriter wire, JsonElement table)
    {
        var start = wire.BeginFrame();
        WriteEntries(wire, table);
        wire.EndFrame(start);
    }

    private static void WriteEntries(WireWriter wire, JsonElement table)
    {
        foreach (var entry in table.EnumerateObject())
        {
            wire.ShortString(CheckShort(entry.Name, "a field name"));
            WriteField(wire, entry.Value);
        }
    }

    private static void WriteField(WireWriter wire, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                wire.UInt8((byte)'F');
                WriteTable(wire, value);
                break;
            case JsonValueKind.Array:
                wire.UInt8((byte)'A');
                var start = wire.BeginFrame();
                foreach (var item in value.EnumerateArray()) WriteField(wire, item);
                wire.EndFrame(start);
                break;
            case JsonValueKind.String:
                new Field('S', Encoding.UTF8.GetBytes(value.GetString()!)).Write(wire);
                break;
            case JsonValueKind.Number when value.TryGetInt64(out var integer):
                wire.UInt8((byte)'l');
                wire.Int64(integer);
                break;
            case JsonValueKind.Number:
                wire.UInt8((byte)'d');
                wire.Float64(value.GetDouble());
                break;
            case JsonValueKind.True or JsonValueKind.False:
                wire.UInt8((byte)'t');
                wire.Boolean(value.GetBoolean());
                break;
            default:
                wire.UInt8((byte)'V');
                break;
        }
    }

    private static void WriteJson(Utf8JsonWriter json, Field field)
    {
        var wire = new WireReader(field.Value);
        switch (field.Type)
        {
            case 'F':
                json.WriteStartObject();
                var names = new HashSet<string>(StringComparer.Ordinal);
                while (wire.Remaining > 0)
                {
                    var name = Encoding.UTF8.GetString(wire.ShortBytes());
                    var value = Field.Read(ref wire);
                    if (!names.Add(name)) continue; // A record may repeat a header, and JSON parsers reject that.
                    json.WritePropertyName(name);
                    WriteJson(json, value);
                }

                json.WriteEndObject();
                break;
            case 'A':
                json.WriteStartArray();
                while (wire.Remaining > 0) WriteJson(json, Field.Read(ref wire));
                json.WriteEndArray();
                break;
            case 'S' when Utf8.IsValid(field.Value): json.WriteStringValue(field.Value); break;
            case 'S' or 'x': json.WriteBase64StringValue(field.Value); break;
            case 't': json.WriteBooleanValue(field.IsTrue); break;
            case 'f': WriteNumber(json, BinaryPrimitives.ReadSingleBigEndian(field.Value)); break;
            case 'd': WriteNumber(json, BinaryPrimitives.ReadDoubleBigEndian(field.Value)); break;
            case 'D': WriteNumber(json, BinaryPrimitives.ReadInt32BigEndian(field.Value[1..]) / Math.Pow(10, field.Value[0])); break;
            case var _ when field.Integer is { } integer: json.WriteNumberValue(integer); break;
            default: json.WriteNullValue(); break;
        }
    }

    private static void WriteNumber(Utf8JsonWriter json, double number)
    {
        if (double.IsFinite(number)) json.WriteNumberValue(number);
        else json.WriteStringValue($"{number}");
    }
}
