using System.Globalization;
using System.Text;
using System.Text.Json;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Converts JSON to a payload, with the fields in the order of their numbers.</summary>
internal sealed class PayloadEncoder
{
    private readonly ProtoWriter _writer = new();

    /// <summary>The root message's name, followed by the fields that lead to the current value.</summary>
    private readonly List<string> _path;

    private PayloadEncoder(ProtoMessage root) => _path = [root.Descriptor.Name];

    public static byte[] Encode(ProtoMessage message, JsonElement value)
    {
        var encoder = new PayloadEncoder(message);
        MessageIndexes.Write(encoder._writer, message);
        encoder.WriteMessage(message, value, depth: 1);
        return encoder._writer.ToArray();
    }

    private void WriteMessage(ProtoMessage message, JsonElement value, int depth)
    {
        CheckDepth(depth);
        if (message.Kind == MessageKind.Wrapper && value.ValueKind != JsonValueKind.Object)
        {
            WriteValue(message.Fields[0], value, depth, omitDefault: true);
        }
        else if (message.Kind == MessageKind.Timestamp && value.ValueKind != JsonValueKind.Object)
        {
            var (seconds, nanos) = Timestamps.Parse(TextOf(value) ?? "") ?? throw Error("must be a time such as \"2027-01-05T12:00:00Z\"");
            if (seconds != 0) _writer.WriteNumber(message.Fields[0], (ulong)seconds);
            if (nanos != 0) _writer.WriteNumber(message.Fields[1], (ulong)nanos);
        }
        else
        {
            foreach (var (field, fieldValue) in MatchFields(message, value)) WriteField(field, fieldValue, depth);
        }
    }

    /// <summary>Returns the fields that are set. A null value counts as absent.</summary>
    private IEnumerable<KeyValuePair<ProtoField, JsonElement>> MatchFields(ProtoMessage message, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object) throw Error("must be an object");
        var fields = new Dictionary<ProtoField, JsonElement>();
        var oneofs = new HashSet<string>();
        foreach (var property in value.EnumerateObject())
        {
            var name = Unescape(() => property.Name);
            var field = message.ByName.GetValueOrDefault(name) ?? throw Error($"has no field {Excerpt.Of(name)}");
            if (property.Value.ValueKind == JsonValueKind.Null) continue;
            if (!fields.TryAdd(field, property.Value)) throw Error($"sets field '{field.Name}' more than once");
            if (field.Oneof is { } oneof && !oneofs.Add(oneof)) throw Error($"sets more than one field of oneof '{oneof}'");
        }
        if (Array.Find(message.Required, field => !fields.ContainsKey(field)) is { } missing)
            throw Error($"is missing the required field '{missing.Name}'");
        return fields.OrderBy(field => field.Key.Number);
    }

    private void WriteField(ProtoField field, JsonElement value, int depth)
    {
        _path.Add(field.Name);
        if (field.IsMap) WriteMap(field, value, depth + 1);
        else if (field.IsRepeated) WriteArray(field, value, depth);
        else WriteValue(field, value, depth, omitDefault: !field.HasPresence);
        _path.RemoveAt(_path.Count - 1);
    }

    private void WriteArray(ProtoField field, JsonElement array, int depth)
    {
        if (array.ValueKind != JsonValueKind.Array) throw Error("must be an array");
        if (!field.IsPacked || array.GetArrayLength() == 0)
        {
            foreach (var element in array.EnumerateArray()) WriteValue(field, element, depth, omitDefault: false);
            return;
        }
        var start = _writer.BeginMessage(field);
        foreach (var element in array.EnumerateArray()) _writer.WriteUntagged(field.WireType, BitsOf(field, element));
        _writer.EndMessage(field, start);
    }

    private void WriteMap(ProtoField field, JsonElement map, int entryDepth)
    {
        if (map.ValueKind != JsonValueKind.Object) throw Error("must be an object");
        var keyField = field.Message!.Fields[0];
        foreach (var property in map.EnumerateObject())
        {
            CheckDepth(entryDepth);
            var key = Unescape(() => property.Name);
            var start = _writer.BeginMessage(field);
            if (keyField.Type == ProtoType.String) _writer.WriteBytes(keyField, Encoding.UTF8.GetBytes(key));
            else _writer.WriteNumber(keyField, Parse(keyField, key) ?? throw Error($"has the invalid key {Excerpt.Of(key)}"));
            WriteValue(field.Message.Fields[1], property.Value, entryDepth, omitDefault: false);
            _writer.EndMessage(field, start);
        }
    }

    private void WriteValue(ProtoField field, JsonElement value, int depth, bool omitDefault)
    {
        if (field.Message is { } message)
        {
            var start = _writer.BeginMessage(field);
            WriteMessage(message, value, depth + 1);
            _writer.EndMessage(field, start);
        }
        else if (field.IsNumeric)
        {
            var bits = BitsOf(field, value);
            if (bits != 0 || !omitDefault) _writer.WriteNumber(field, bits);
        }
        else
        {
            var bytes = BytesOf(field, value);
            if (bytes.Length > 0 || !omitDefault) _writer.WriteBytes(field, bytes);
        }
    }

    private byte[] BytesOf(ProtoField field, JsonElement value)
    {
        var text = TextOf(value) ?? throw Error(field.Type == ProtoType.String ? "must be a string" : "must be a Base64 string");
        if (field.Type == ProtoType.String) return Encoding.UTF8.GetBytes(text);
        return System.Buffers.Text.Base64.IsValid(text) ? Convert.FromBase64String(text) : throw Error("must be a Base64 string");
    }

    private ulong BitsOf(ProtoField field, JsonElement value)
    {
        var text = value.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False when field.Type == ProtoType.Bool => value.GetRawText(),
            JsonValueKind.Number when field.Type != ProtoType.Bool => value.GetRawText(),
            JsonValueKind.String when field.Type != ProtoType.Bool => TextOf(value)!,
            _ => throw Error($"must be a value of type '{field.TypeName}'"),
        };
        return Parse(field, text) ?? throw Error($"must be a value of type '{field.TypeName}', but is {Excerpt.Of(text)}");
    }

    private static ulong? Parse(ProtoField field, string text) => field.Type switch
    {
        ProtoType.Bool => text switch { "true" => 1, "false" => 0, _ => null },
        ProtoType.Float or ProtoType.Double => ParseReal(field.Type, text),
        ProtoType.Enum when field.Enum!.Numbers.TryGetValue(text, out var number) => (ulong)number,
        _ when Int128.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var integer) =>
            Scalars.FromInteger(field.Type, integer),
        _ => null,
    };

    private static ulong? ParseReal(ProtoType type, string text)
    {
        if (!double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)) return null;

        // Rounding to a double first would give the wrong float for some numbers.
        if (type == ProtoType.Float) value = float.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
        return double.IsFinite(value) || text is "NaN" or "Infinity" or "-Infinity" ? Scalars.FromReal(type, value) : null;
    }

    private string? TextOf(JsonElement value) => value.ValueKind == JsonValueKind.String ? Unescape(() => value.GetString()!) : null;

    /// <summary><see cref="JsonDocument"/> finds invalid UTF-8 and unpaired surrogates only when a string is read.</summary>
    private string Unescape(Func<string> read)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException cause)
        {
            throw Error("contains text that is not valid Unicode", cause);
        }
    }

    private void CheckDepth(int depth)
    {
        if (depth > SchemaLimits.MaxValueDepth) throw Error($"is nested more than {SchemaLimits.MaxValueDepth} levels deep");
    }

    private InvalidPayloadException Error(string problem, Exception? cause = null) => new($"'{string.Join('.', _path)}' {problem}.", cause);
}
