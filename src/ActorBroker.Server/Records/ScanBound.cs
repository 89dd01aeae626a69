using System.Globalization;
using ActorBroker.Client.Consuming;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Records;

/// <summary>A place in each partition of a topic, as a person types it. One of the properties is set, except that the
/// offsets that continue a search keep the time at which its range began.</summary>
/// <param name="Timestamp">A time in milliseconds, or one of the special timestamps of <see cref="OffsetQueries"/>.</param>
/// <param name="Offset">The same offset in each partition.</param>
/// <param name="Offsets">An offset for each partition that it names.</param>
internal sealed record ScanBound(long? Timestamp = null, long? Offset = null, Dictionary<int, long>? Offsets = null)
{
    public static ScanBound Earliest { get; } = new(OffsetQueries.Earliest);

    public static ScanBound Latest { get; } = new(OffsetQueries.Latest);

    /// <summary>The time in milliseconds, or null if this place is not a time.</summary>
    public long? TimeMs => Timestamp >= 0 ? Timestamp : null;

    /// <summary>Parses <c>earliest</c>, <c>latest</c>, an offset, offsets by partition such as <c>0:15,1:7</c>, or a time.</summary>
    /// <param name="name">The flag or parameter, for the error message.</param>
    /// <exception cref="UsageException">The text is none of these.</exception>
    public static ScanBound Parse(string name, string text) => text switch
    {
        "earliest" => Earliest,
        "latest" => Latest,
        _ when NumberOf(text) is { } offset => new(Offset: offset),
        _ when OffsetsOf(text) is { } offsets => new(Offsets: offsets),
        _ when text.Split('@') is [var first, var second] && OffsetsOf(first) is { } offsets && NumberOf(second) is { } timeMs =>
            new(timeMs, Offsets: offsets),
        _ when OffsetTarget.TryParseTime(text, out var time) => new(Math.Max(0, time.ToUnixTimeMilliseconds())),
        _ => throw new UsageException(
            $"{name}: invalid position '{text}'. Expected earliest, latest, an offset, a time such as 2026-01-31T12:00, or per-partition "
            + "offsets such as 0:15,1:7."),
    };

    /// <summary>Returns the text that <see cref="Parse"/> reads as these offsets.</summary>
    public static string TextOf(IEnumerable<(int Partition, long Offset)> offsets, long? timeMs = null)
    {
        var text = string.Join(',', offsets.Order().Select(each => $"{each.Partition}:{each.Offset}"));
        return text.Length > 0 && timeMs is not null ? $"{text}@{timeMs}" : text;
    }

    private static Dictionary<int, long>? OffsetsOf(string text)
    {
        Dictionary<int, long> offsets = [];
        foreach (var part in text.Split(','))
        {
            if (part.Split(':') is not [var first, var second] || NumberOf(first) is not (<= int.MaxValue and var partition)
                || NumberOf(second) is not { } offset) return null;
            offsets[(int)partition] = offset;
        }
        return offsets;
    }

    private static long? NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
