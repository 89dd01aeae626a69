using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorBroker.Schemas.Avro;

/// <summary>Converts between ISO 8601 and Avro's dates, times and timestamps. Fractions of a second are handled separately, because
/// <see cref="DateTime"/> can't hold nanoseconds.</summary>
internal static partial class TemporalText
{
    private const string DateFormat = "yyyy-MM-dd";
    private const string TimeFormat = "HH:mm:ss";
    private const string DateTimeFormat = $"{DateFormat}'T'{TimeFormat}";
    private const long SecondsPerDay = 86_400;

    /// <summary>The Unix times of the start of the year 1 and the end of the year 9999.</summary>
    private const long MinSeconds = -62_135_596_800;

    /// <inheritdoc cref="MinSeconds"/>
    private const long MaxSeconds = 253_402_300_799;

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    /// <returns>Null if the value is outside the years 1 to 9999, or if a time is outside the day.</returns>
    public static string? Format(long value, LogicalType type)
    {
        if (type.Kind == LogicalKind.Date) return Format(value * SecondsPerDay, DateFormat);
        var (seconds, fraction) = Math.DivRem(value, UnitsPerSecond(type));
        if (fraction < 0)
        {
            seconds--;
            fraction += UnitsPerSecond(type);
        }
        if (type.Kind == LogicalKind.Time && seconds is < 0 or >= SecondsPerDay) return null;
        if (Format(seconds, type.Kind == LogicalKind.Time ? TimeFormat : DateTimeFormat) is not { } whole) return null;
        var zone = type.Kind == LogicalKind.Timestamp ? "Z" : "";
        return $"{whole}.{fraction.ToString(Invariant).PadLeft(type.Scale, '0')}{zone}";
    }

    /// <returns>Null if the text is malformed, or if the type can't represent it exactly.</returns>
    public static long? Parse(string text, LogicalType type)
    {
        if (type.Kind == LogicalKind.Date) return ParseSeconds(text, DateFormat) / SecondsPerDay;
        var match = DateAndTime().Match(type.Kind == LogicalKind.Time ? $"1970-01-01T{text}" : text);
        var zone = match.Groups["zone"];
        var fraction = match.Groups["fraction"].Value.TrimEnd('0');
        if (!match.Success || zone.Success != (type.Kind == LogicalKind.Timestamp) || fraction.Length > type.Scale) return null;
        var offset = zone.Value is "" or "Z" ? "+00:00" : zone.Value;
        if (ParseSeconds(match.Groups["whole"].Value + offset, $"{DateTimeFormat}zzz") is not { } seconds) return null;
        var units = ((Int128)seconds * UnitsPerSecond(type)) + long.Parse(fraction.PadRight(type.Scale, '0'), Invariant);
        return units >= long.MinValue && units <= long.MaxValue ? (long)units : null;
    }

    private static string? Format(long seconds, string format) =>
        seconds is >= MinSeconds and <= MaxSeconds ? DateTimeOffset.FromUnixTimeSeconds(seconds).ToString(format, Invariant) : null;

    private static long? ParseSeconds(string text, string format) =>
        DateTimeOffset.TryParseExact(text, format, Invariant, DateTimeStyles.AssumeUniversal, out var time)
            ? time.ToUnixTimeSeconds()
            : null;

    private static long UnitsPerSecond(LogicalType type) => type.Scale switch
    {
        3 => 1_000,
        6 => 1_000_000,
        _ => 1_000_000_000,
    };

    [GeneratedRegex(@"^(?<whole>[0-9-]{10}T[0-9:]{8})(\.(?<fraction>[0-9]{1,9}))?(?<zone>Z|[+-][0-9:]{5})?\z")]
    private static partial Regex DateAndTime();
}
