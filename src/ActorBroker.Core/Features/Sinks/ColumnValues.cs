using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace ActorBroker.Core.Sinks;

/// <summary>Converts decoded JSON to the values of typed columns. Each method returns null if the value doesn't fit its type.</summary>
internal static class ColumnValues
{
    /// <summary>Parsing a number takes more than linear time.</summary>
    private const int MaxNumberLength = 200;

    private const int Int64Digits = 19;

    public static bool? Boolean(JsonElement json) => json.ValueKind is JsonValueKind.True or JsonValueKind.False ? json.GetBoolean() : null;

    public static int? Int32(JsonElement json) => Int64(json) is >= int.MinValue and <= int.MaxValue and var number ? (int)number : null;

    /// <summary>In JSON Schema, 1.0 and 1e3 are integers too.</summary>
    public static long? Int64(JsonElement json)
    {
        if (json.ValueKind is JsonValueKind.Number && json.TryGetInt64(out var plain)) return plain;
        return Unscaled(json, Int64Digits, scale: 0) is { } number && number >= long.MinValue && number <= long.MaxValue
            ? (long)number
            : null;
    }

    public static float? Float(JsonElement json) => json.ValueKind is not JsonValueKind.Number ? (float?)Double(json)
        : json.TryGetSingle(out var number) && float.IsFinite(number) ? number
        : null;

    public static double? Double(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Number when json.TryGetDouble(out var number) && double.IsFinite(number) => number,
        JsonValueKind.String when json.ValueEquals("NaN") => double.NaN,
        JsonValueKind.String when json.ValueEquals("Infinity") => double.PositiveInfinity,
        JsonValueKind.String when json.ValueEquals("-Infinity") => double.NegativeInfinity,
        _ => null,
    };

    /// <summary>Returns the number multiplied by 10 to the power of <paramref name="scale"/>. It never rounds.</summary>
    public static BigInteger? Unscaled(JsonElement json, int precision, int scale)
    {
        if (json.ValueKind is not JsonValueKind.Number || json.GetRawText() is not { Length: <= MaxNumberLength } text) return null;
        var parts = text.Split('e', 'E');
        var exponent = parts.Length == 1 ? 0 : double.Parse(parts[1], CultureInfo.InvariantCulture);
        var point = parts[0].IndexOf('.', StringComparison.Ordinal);
        var allDigits = parts[0].Replace(".", "", StringComparison.Ordinal).TrimStart('-', '0');
        var digits = allDigits.TrimEnd('0');
        if (digits.Length == 0) return BigInteger.Zero;
        var zeros = exponent + scale + (allDigits.Length - digits.Length) - (point < 0 ? 0 : parts[0].Length - point - 1);
        if (zeros < 0 || digits.Length + zeros > precision) return null;
        var magnitude = BigInteger.Parse(digits, CultureInfo.InvariantCulture) * BigInteger.Pow(10, (int)zeros);
        return text[0] == '-' ? -magnitude : magnitude;
    }

    public static string? String(JsonElement json) => json.ValueKind is JsonValueKind.String ? json.GetString() : null;

    public static byte[]? Bytes(JsonElement json) =>
        json.ValueKind is JsonValueKind.String && json.TryGetBytesFromBase64(out var bytes) ? bytes : null;

    /// <summary>Returns the start of the day, in UTC.</summary>
    public static DateTime? Date(JsonElement json) =>
        DateOnly.TryParseExact(String(json), "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date)
            ? date.ToDateTime(TimeOnly.MinValue, DateTimeKind.Utc)
            : null;

    /// <summary>Returns the time in UTC, truncated to microseconds.</summary>
    public static DateTime? Timestamp(JsonElement json) =>
        json.ValueKind is JsonValueKind.String && json.TryGetDateTimeOffset(out var time)
            ? time.UtcDateTime.AddTicks(-(time.UtcTicks % TimeSpan.TicksPerMicrosecond))
            : null;
}
