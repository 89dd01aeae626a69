using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>Accessors for JSON whose shape hasn't been checked yet.</summary>
internal static class JsonElements
{
    private const int MaxExcerptLength = 60;

    public static int? AsInt32(this JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) ? number : null;

    public static string? AsString(this JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    public static int SizeBytes(this JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;

    /// <summary>As in Java, a duplicate property has the position of its first occurrence and the value of its last.</summary>
    public static OrderedDictionary<string, JsonElement> Properties(this JsonElement value)
    {
        var properties = new OrderedDictionary<string, JsonElement>();
        foreach (var property in value.EnumerateObject())
            properties[property.Name] = property.Value;
        return properties;
    }

    /// <summary>The start of a value, for error messages.</summary>
    public static string Excerpt(this JsonElement value)
    {
        var text = JsonMarshal.GetRawUtf8Value(value);
        return text.Length <= MaxExcerptLength ? Encoding.UTF8.GetString(text) : $"{Encoding.UTF8.GetString(text[..MaxExcerptLength])}...";
    }

    /// <summary>The start of a name, for error messages.</summary>
    public static string Excerpt(string name)
    {
        if (name.Length <= MaxExcerptLength) return name;
        var length = char.IsLowSurrogate(name[MaxExcerptLength]) ? MaxExcerptLength - 1 : MaxExcerptLength;
        return $"{name[..length]}...";
    }
}
