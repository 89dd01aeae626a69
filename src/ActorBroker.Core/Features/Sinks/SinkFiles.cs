using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Sinks;

/// <summary>Names the files of one partition: <c>date=2026-12-28/part-3-1f0c9a2e-00000000000000000042.parquet</c>.</summary>
/// <remarks>The name has a part of the topic's id, because a new topic with the same name has the same offsets, and must not overwrite the
/// files of the deleted topic.</remarks>
internal sealed class SinkFiles(TopicId topic, int partition, string format)
{
    /// <summary>The first millisecond of the year 2100.</summary>
    private const long LatestMs = 4_102_444_800_000;

    /// <summary>The start of the names of all files of this partition.</summary>
    public string Prefix { get; } = string.Create(CultureInfo.InvariantCulture, $"part-{partition}-{(uint)topic.Value:x8}-");

    /// <summary>The limits do not depend on the clock, because a repetition must choose the same folder.</summary>
    public static bool IsPlausible(long timestampMs) => timestampMs is >= 0 and < LatestMs;

    /// <summary>Returns the date in UTC, limited to 1970-01-01 and 2100-01-01. Hive's folder for null is no alternative, because DuckDB
    /// would then read the dates of all files as text.</summary>
    public static DateOnly DateOf(long timestampMs) =>
        DateOnly.FromDateTime(DateTime.UnixEpoch.AddTicks(Math.Clamp(timestampMs, 0, LatestMs) * TimeSpan.TicksPerMillisecond));

    public static string FolderOf(DateOnly date) => string.Create(CultureInfo.InvariantCulture, $"date={date:yyyy-MM-dd}");

    public string NameOf(Offset first) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{first.Value:D20}.{format}");

    /// <returns>The first offset of the file, or null if the name is not that of a file of this partition.</returns>
    public Offset? FirstOffsetOf(string name) => name.Length > Prefix.Length + 20
        && long.TryParse(name.AsSpan(Prefix.Length, 20), NumberStyles.None, CultureInfo.InvariantCulture, out var first)
        && name == NameOf(new(first)) ? new Offset(first) : null;
}
