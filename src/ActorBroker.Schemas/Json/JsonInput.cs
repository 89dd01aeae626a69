using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;

namespace ActorBroker.Schemas.Json;

/// <summary>Parses untrusted JSON. Every string in the result is valid Unicode, and every number fits a <see cref="JsonNumber"/>.</summary>
internal static class JsonInput
{
    /// <param name="allowDuplicates">Whether an object may repeat a name. Parsers disagree about the meaning of such an object.</param>
    /// <exception cref="JsonException">The text is malformed or exceeds a limit.</exception>
    public static JsonElement Parse(ReadOnlySpan<byte> utf8, int maxDepth, bool allowDuplicates = false)
    {
        if (!Utf8.IsValid(utf8)) throw new JsonException("The text is not valid UTF-8.");
        var reader = new Utf8JsonReader(utf8, new JsonReaderOptions { MaxDepth = maxDepth });
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.Number) CheckNumber(reader.ValueSpan);
            else if (reader.ValueIsEscaped) CheckSurrogates(reader.ValueSpan);
        }
        return JsonElement.Parse(utf8, new JsonDocumentOptions { MaxDepth = maxDepth, AllowDuplicateProperties = allowDuplicates });
    }

    private static void CheckNumber(ReadOnlySpan<byte> number)
    {
        if (number.Length > JsonLimits.MaxNumberLength)
            throw new JsonException($"A number is longer than {JsonLimits.MaxNumberLength} characters.");
        var exponent = number.IndexOfAny("eE"u8);
        if (exponent >= 0 && number[(exponent + 1)..].TrimStart("+-0"u8).Length > JsonLimits.MaxExponentDigits)
            throw new JsonException($"The exponent of a number has more than {JsonLimits.MaxExponentDigits} digits.");
    }

    // The reader has checked the syntax of each escape sequence, but not that surrogates come in pairs.
    private static void CheckSurrogates(ReadOnlySpan<byte> text)
    {
        for (var start = text.IndexOf((byte)'\\'); start >= 0; start = text.IndexOf((byte)'\\'))
        {
            text = text[start..];
            var unit = EscapedUnit(text);
            if (!char.IsSurrogate(unit)) text = text[2..];
            else if (char.IsSurrogatePair(unit, EscapedUnit(text[6..]))) text = text[12..];
            else throw new JsonException("A string contains an unpaired surrogate.");
        }
    }

    private static char EscapedUnit(ReadOnlySpan<byte> text) =>
        text.StartsWith("\\u"u8) ? (char)ushort.Parse(text[2..6], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture) : '\0';
}
