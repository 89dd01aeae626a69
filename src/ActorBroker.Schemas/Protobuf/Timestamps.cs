using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Converts <c>google.protobuf.Timestamp</c> to and from ISO 8601. <see cref="DateTime"/> alone would lose nanoseconds.</summary>
internal static partial class Timestamps
{
    private const long MinSeconds = -62_135_596_800;
    private const long MaxSeconds = 253_402_300_799;
    private const string SecondsFormat = "yyyy-MM-dd'T'HH:mm:ss";

    /// <returns>Null if the value is outside the years 1 to 9999, or its nanoseconds are out of range.</returns>
    public static string? Format(long seconds, int nanos)
    {
        if (seconds is < MinSeconds or > MaxSeconds || nanos is < 0 or > 999_999_999) return null;
        var digits = nanos == 0 ? 0 : nanos % 1_000_000 == 0 ? 3 : nanos % 1_000 == 0 ? 6 : 9;
        var fraction = digits == 0 ? "" : "." + nanos.ToString("D9", CultureInfo.InvariantCulture)[..digits];
        return DateTimeOffset.FromUnixTimeSeconds(seconds).ToString(SecondsFormat, CultureInfo.InvariantCulture) + fraction + "Z";
    }

    public static (long Seconds, int Nanos)? Parse(string text)
    {
        var groups = Pattern().Match(text).Groups;
        var withoutFraction = groups["time"].Value + groups["zone"].Value.Replace("Z", "+00:00");
        if (!DateTimeOffset.TryParseExact(withoutFraction, SecondsFormat + "zzz", CultureInfo.InvariantCulture, default, out var time))
            return null;
        return (time.ToUnixTimeSeconds(), int.Parse(groups["fraction"].Value.PadRight(9, '0'), CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"\A(?<time>[0-9T:-]{19})(\.(?<fraction>[0-9]{1,9}))?(?<zone>Z|[+-][0-9]{2}:[0-9]{2})\z")]
    private static partial Regex Pattern();
}
