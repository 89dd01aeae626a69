using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>The names, strings and numbers of the .proto language.</summary>
internal static class ProtoLiterals
{
    private static readonly SearchValues<char> IdentifierCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_");

    public static bool IsIdentifier(string name) =>
        name.Length > 0 && !char.IsAsciiDigit(name[0]) && !name.AsSpan().ContainsAnyExcept(IdentifierCharacters);

    /// <summary>Returns the JSON name of a field that has no <c>json_name</c> option.</summary>
    public static string CamelCase(string name)
    {
        var result = new StringBuilder(name.Length);
        for (var i = 0; i < name.Length; i++)
        {
            if (name[i] != '_') result.Append(i > 0 && name[i - 1] == '_' ? char.ToUpperInvariant(name[i]) : name[i]);
        }
        return result.ToString();
    }

    public static string Quote(string text) => Quote(Encoding.UTF8.GetBytes(text), isText: true);

    public static string Quote(ReadOnlySpan<byte> bytes, bool isText) => $"\"{Escape(bytes, isText)}\"";

    /// <param name="isText">Whether to keep non-ASCII characters readable, provided that the bytes are valid UTF-8.</param>
    public static string Escape(ReadOnlySpan<byte> bytes, bool isText)
    {
        var keepsUnicode = isText && Utf8.IsValid(bytes);
        var result = new StringBuilder(bytes.Length);
        foreach (var character in keepsUnicode ? Encoding.UTF8.GetString(bytes) : Encoding.Latin1.GetString(bytes))
        {
            if ("\n\r\t\"\\".IndexOf(character) is >= 0 and var index) result.Append('\\').Append("nrt\"\\"[index]);
            else if (character is >= ' ' and <= '~' || (keepsUnicode && character >= 0x80)) result.Append(character);
            else result.Append('\\').Append(Convert.ToString(character, 8).PadLeft(3, '0'));
        }
        return result.ToString();
    }

    /// <returns>Null if an escape sequence is invalid.</returns>
    public static byte[]? Unescape(string text)
    {
        var bytes = new List<byte>(text.Length);
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text);
        while (rest.IndexOf((byte)'\\') is >= 0 and var backslash)
        {
            bytes.AddRange(rest[..backslash]);
            rest = rest[(backslash + 1)..];
            var length = rest.IsEmpty ? 0 : AppendEscape(rest, bytes);
            if (length == 0) return null;
            rest = rest[length..];
        }
        bytes.AddRange(rest);
        return [.. bytes];
    }

    /// <summary>Parses a decimal, octal or hexadecimal integer of up to 64 bits and a sign. Returns null for other text.</summary>
    public static Int128? ParseInteger(string text)
    {
        var digits = text.AsSpan(text.StartsWith('-') ? 1 : 0);
        var radix = digits switch { ['0', 'x' or 'X', ..] => 16, ['0', ..] => 8, _ => 10 };
        if (radix == 16) digits = digits[2..];
        if (digits.IsEmpty) return null;
        Int128 value = 0;
        foreach (var digit in digits)
        {
            value = value * radix + DigitValue(digit);
            if (DigitValue(digit) >= radix || value > ulong.MaxValue) return null;
        }
        return text.StartsWith('-') ? -value : value;
    }

    public static double? ParseReal(string text) => text.ToLowerInvariant() switch
    {
        "inf" or "infinity" => double.PositiveInfinity,
        "-inf" or "-infinity" => double.NegativeInfinity,
        "nan" or "-nan" => double.NaN,
        _ when double.TryParse(text.TrimEnd('f', 'F'), NumberStyles.Float, CultureInfo.InvariantCulture, out var value) => value,
        _ => (double?)ParseInteger(text),
    };

    public static string FormatReal(double value, bool isFloat) => (isFloat ? (float)value : value) switch
    {
        double.NaN => "nan",
        double.PositiveInfinity => "inf",
        double.NegativeInfinity => "-inf",
        _ when isFloat => ((float)value).ToString(CultureInfo.InvariantCulture),
        _ => value.ToString(CultureInfo.InvariantCulture),
    };

    /// <returns>The length of the sequence after its backslash, or 0 if it is invalid.</returns>
    private static int AppendEscape(ReadOnlySpan<byte> sequence, List<byte> bytes)
    {
        if ("abfnrtv\\'\"?"u8.IndexOf(sequence[0]) is >= 0 and var index)
        {
            bytes.Add("\a\b\f\n\r\t\v\\'\"?"u8[index]);
            return 1;
        }
        var (start, radix, maxDigits) = (char)sequence[0] switch
        {
            'x' or 'X' => (1, 16, 2),
            'u' => (1, 16, 4),
            'U' => (1, 16, 8),
            _ => (0, 8, 3),
        };
        var value = 0u;
        var end = start;
        for (; end < sequence.Length && end - start < maxDigits && DigitValue((char)sequence[end]) < radix; end++)
            value = value * (uint)radix + (uint)DigitValue((char)sequence[end]);
        var isCodePoint = maxDigits >= 4;
        var isValid = isCodePoint ? end - start == maxDigits && Rune.IsValid(value) : end > start && value <= byte.MaxValue;
        if (!isValid) return 0;
        if (isCodePoint) bytes.AddRange(Encoding.UTF8.GetBytes(new Rune(value).ToString()));
        else bytes.Add((byte)value);
        return end;
    }

    /// <summary>Returns 16 for a character that is not a digit in any radix.</summary>
    private static int DigitValue(char digit) =>
        char.IsAsciiDigit(digit) ? digit - '0' : char.IsAsciiHexDigit(digit) ? (digit | 0x20) - 'a' + 10 : 16;
}
