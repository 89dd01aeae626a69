using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>The JSON that the REST API and the registry's topic have in common. Readers throw <see cref="FormatException"/>.</summary>
internal static class RegistryJson
{
    private static readonly JsonSerializerOptions Output = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Parses JSON whose strings can all be read. System.Text.Json would report invalid Unicode only when it is
    /// accessed.</summary>
    /// <exception cref="JsonException">The JSON is malformed.</exception>
    public static JsonElement Parse(ReadOnlySpan<byte> utf8)
    {
        var json = JsonElement.Parse(utf8);
        if (!System.Text.Unicode.Utf8.IsValid(utf8)) throw new JsonException("The text is not valid UTF-8.");
        if (utf8.IndexOf(@"\ud"u8) < 0 && utf8.IndexOf(@"\uD"u8) < 0) return json;
        try
        {
            for (var reader = new Utf8JsonReader(utf8); reader.Read();)
                if (reader.ValueIsEscaped) reader.GetString();
            return json;
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException("A string contains an unpaired surrogate.", e);
        }
    }

    public static byte[] ToUtf8(this JsonNode node) => System.Text.Encoding.UTF8.GetBytes(node.ToJsonString(Output));

    /// <summary>Returns Confluent's name for a value, such as <c>BACKWARD_TRANSITIVE</c> or <c>READONLY_OVERRIDE</c>.</summary>
    public static string NameOf<T>(T value)
        where T : struct, Enum => Names<T>.All.First(each => each.Value.Equals(value)).Key;

    /// <returns>Null if no value has this name.</returns>
    public static T? Named<T>(string? name)
        where T : struct, Enum => name is not null && Names<T>.All.TryGetValue(name, out var value) ? value : null;

    public static string AllNames<T>()
        where T : struct, Enum => string.Join(", ", Names<T>.All.Keys);

    /// <returns>Null if the property is missing or null.</returns>
    public static JsonElement? Optional(this JsonElement json, string name) =>
        json.ValueKind is not JsonValueKind.Object ? throw new FormatException("Expected a JSON object.")
        : json.TryGetProperty(name, out var value) && value.ValueKind is not JsonValueKind.Null ? value
        : null;

    public static string? Text(this JsonElement json, string name) => json.Optional(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } value => value.GetString(),
        _ => throw new FormatException($"'{name}' must be a string."),
    };

    public static int? Integer(this JsonElement json, string name) => json.Optional(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } value when value.TryGetInt32(out var number) => number,
        _ => throw new FormatException($"'{name}' must be a 32-bit integer."),
    };

    public static bool? Flag(this JsonElement json, string name) => json.Optional(name)?.ValueKind switch
    {
        null => null,
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => throw new FormatException($"'{name}' must be true or false."),
    };

    public static Guid? Guid(this JsonElement json) => json.Text("guid") is { Length: > 0 } text ? System.Guid.Parse(text) : null;

    /// <summary>True if the property contains anything but null, false, and empty strings, arrays and objects.</summary>
    public static bool HasContent(this JsonElement json, string name) => json.Optional(name) is { } value && HasContent(value);

    public static bool HasDataContract(this JsonElement json) => json.HasContent("metadata") || json.HasContent("ruleSet");

    public static SchemaDefinition ReadDefinition(JsonElement json)
    {
        var type = json.Text("schemaType") is { Length: > 0 } name
            ? Named<SchemaType>(name) ?? throw new FormatException($"Unknown schemaType. Expected one of {AllNames<SchemaType>()}.")
            : SchemaType.Avro;
        ImmutableArray<SchemaReference> references = json.Optional("references") switch
        {
            null => [],
            { ValueKind: JsonValueKind.Array } array => [.. array.EnumerateArray().Select(ReadReference)],
            _ => throw new FormatException("'references' must be an array."),
        };
        return new(type, json.Text("schema") ?? throw Missing("schema"), references);
    }

    /// <summary>Adds a schema's properties to an object.</summary>
    /// <param name="text">Replaces the stored text, or null.</param>
    public static JsonObject With(this JsonObject json, RegisteredSchema schema, string? text = null)
    {
        var definition = schema.Definition;
        json["guid"] = schema.Guid.ToString();
        json["schemaType"] = NameOf(definition.Type);
        if (!definition.References.IsEmpty)
            json["references"] = new JsonArray([.. definition.References.Select(reference => new JsonObject
            {
                ["name"] = reference.Name,
                ["subject"] = reference.Target.Subject,
                ["version"] = reference.Target.Version,
            })]);
        json["schema"] = text ?? definition.Text;
        return json;
    }

    public static FormatException Missing(string name) => new($"'{name}' is required.");

    private static SchemaReference ReadReference(JsonElement json) => new(
        json.Text("name") ?? throw Missing("name"),
        new(json.Text("subject") ?? throw Missing("subject"), json.Integer("version") ?? throw Missing("version")));

    private static bool HasContent(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().Any(property => HasContent(property.Value)),
        JsonValueKind.Array => value.GetArrayLength() > 0,
        JsonValueKind.String => !value.ValueEquals(""),
        _ => value.ValueKind is JsonValueKind.Number or JsonValueKind.True,
    };

    private static class Names<T>
        where T : struct, Enum
    {
        public static readonly Dictionary<string, T> All = Enum.GetValues<T>().ToDictionary(
            value => JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{value}").Replace("READ_", "READ", StringComparison.Ordinal),
            StringComparer.OrdinalIgnoreCase);
    }
}
