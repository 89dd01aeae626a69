using System.Globalization;
using System.Text;
using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>Writes compact JSON with the escapes and number formats of Avro's Java library, which differ from those of .NET.</summary>
internal static class JavaJson
{
    public static void AppendJson(this StringBuilder text, JsonElement value, bool sortKeys)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                text.Append('{');
                text.AppendSeparated(Ordered(value.Properties(), sortKeys), property => text.AppendProperty(property, sortKeys));
                text.Append('}');
                break;
            case JsonValueKind.Array:
                text.AppendArray(value.EnumerateArray(), item => text.AppendJson(item, sortKeys));
                break;
            case JsonValueKind.String:
                text.AppendQuoted(value.GetString()!);
                break;
            default:
                var literal = value.GetRawText();
                if (value.ValueKind == JsonValueKind.Number && literal.AsSpan().ContainsAny(".eE"))
                    text.AppendDouble(double.Parse(literal, CultureInfo.InvariantCulture));
                else
                    text.Append(literal == "-0" ? "0" : literal);
                break;
        }
    }

    public static IEnumerable<KeyValuePair<string, JsonElement>> Ordered(IEnumerable<KeyValuePair<string, JsonElement>> all, bool sort) =>
        sort ? all.OrderBy(property => property.Key, StringComparer.Ordinal) : all;

    public static void AppendProperty(this StringBuilder text, KeyValuePair<string, JsonElement> property, bool sortKeys)
    {
        text.AppendQuoted(property.Key);
        text.Append(':');
        text.AppendJson(property.Value, sortKeys);
    }

    public static void AppendArray<T>(this StringBuilder text, IEnumerable<T> items, Action<T> append)
    {
        text.Append('[');
        text.AppendSeparated(items, append);
        text.Append(']');
    }

    public static void AppendQuoted(this StringBuilder text, string value)
    {
        text.Append('"');
        foreach (var character in value)
        {
            var escape = character switch
            {
                '"' => "\\\"",
                '\\' => @"\\",
                '\b' => @"\b",
                '\f' => @"\f",
                '\n' => @"\n",
                '\r' => @"\r",
                '\t' => @"\t",
                < ' ' => $"\\u{(int)character:X4}",
                _ => null,
            };
            if (escape is null) text.Append(character);
            else text.Append(escape);
        }
        text.Append('"');
    }

    /// <summary>Java writes at least one fractional digit, and uses scientific notation below 0.001 and from 10,000,000.</summary>
    public static void AppendDouble(this StringBuilder text, double value)
    {
        var shortest = value.ToString("R", CultureInfo.InvariantCulture);
        if (!double.IsFinite(value))
        {
            text.AppendQuoted(shortest);
            return;
        }
        if (Math.Abs(value) is 0 or (>= 1e-3 and < 1e7))
        {
            text.Append(shortest.Contains('.') ? shortest : $"{shortest}.0");
            return;
        }
        var (allDigits, exponent) = DecimalText.Split(shortest.TrimStart('-'));
        var digits = allDigits.TrimEnd('0');
        var sign = value < 0 ? "-" : "";
        var fraction = digits.Length > 1 ? digits[1..] : "0";
        text.Append(CultureInfo.InvariantCulture, $"{sign}{digits[0]}.{fraction}E{exponent + allDigits.Length - 1}");
    }

    private static void AppendSeparated<T>(this StringBuilder text, IEnumerable<T> items, Action<T> append)
    {
        var separator = "";
        foreach (var item in items)
        {
            text.Append(separator);
            append(item);
            separator = ",";
        }
    }
}
