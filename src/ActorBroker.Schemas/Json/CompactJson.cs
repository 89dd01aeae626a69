using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>Writes JSON without whitespace. Like Confluent's registry, and unlike <see cref="Utf8JsonWriter"/>, it escapes only the
/// characters that JSON requires it to.</summary>
internal sealed class CompactJson(bool sortProperties, bool normalizeNumbers, StepBudget? budget)
{
    private readonly StringBuilder _text = new();

    public static string InOriginalOrder(JsonElement value) =>
        new CompactJson(sortProperties: false, normalizeNumbers: false, budget: null).Format(value);

    public static string Sorted(JsonElement value) =>
        new CompactJson(sortProperties: true, normalizeNumbers: false, budget: null).Format(value);

    /// <summary>Returns a text that two values share exactly if JSON Schema considers them equal.</summary>
    public static string EqualityKey(JsonElement value, StepBudget? budget = null)
    {
        budget?.SpendOnText(JsonMarshal.GetRawUtf8Value(value).Length);
        return new CompactJson(sortProperties: true, normalizeNumbers: true, budget).Format(value);
    }

    private string Format(JsonElement value)
    {
        Write(value);
        return _text.ToString();
    }

    private void Write(JsonElement value)
    {
        budget?.Spend(2);
        if (value.ValueKind == JsonValueKind.Object) WriteObject(value);
        else if (value.ValueKind == JsonValueKind.Array) WriteArray(value);
        else if (value.ValueKind == JsonValueKind.String) WriteString(value.GetString()!);
        else if (value.ValueKind == JsonValueKind.Number && normalizeNumbers) _text.Append(JsonNumber.Of(value).ToString());
        else _text.Append(value.GetRawText());
    }

    private void WriteObject(JsonElement value)
    {
        var properties = value.EnumerateObject().Select(property => (property.Name, property.Value));
        if (sortProperties) properties = properties.OrderBy(property => property.Name, StringComparer.Ordinal);
        var separator = "";
        _text.Append('{');
        foreach (var (name, member) in properties)
        {
            budget?.Spend(4);
            _text.Append(separator);
            WriteString(name);
            _text.Append(':');
            Write(member);
            separator = ",";
        }
        _text.Append('}');
    }

    private void WriteArray(JsonElement value)
    {
        var separator = "";
        _text.Append('[');
        foreach (var item in value.EnumerateArray())
        {
            _text.Append(separator);
            Write(item);
            separator = ",";
        }
        _text.Append(']');
    }

    private void WriteString(string value)
    {
        _text.Append('"');
        foreach (var character in value)
        {
            if (character is >= ' ' and not ('"' or '\\')) _text.Append(character);
            else _text.Append(Escape(character));
        }
        _text.Append('"');
    }

    private static string Escape(char character) => character switch
    {
        '"' => "\\\"",
        '\\' => @"\\",
        '\b' => @"\b",
        '\f' => @"\f",
        '\n' => @"\n",
        '\r' => @"\r",
        '\t' => @"\t",
        _ => @"\u" + ((int)character).ToString("X4", CultureInfo.InvariantCulture),
    };
}
