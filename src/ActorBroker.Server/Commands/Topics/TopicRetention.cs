using System.Globalization;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using static ActorBroker.Core.Configs.TopicConfigs;

namespace ActorBroker.Server.Commands;

/// <summary>How long a topic keeps its records, according to its effective configs.</summary>
internal sealed class TopicRetention(IReadOnlyDictionary<string, string> configs, int partitions)
{
    public bool CompactsBySequence => configs.GetValueOrDefault(CompactionStrategy) == TopicRole.JournalValue;

    /// <summary>True if compaction keeps only the latest record for each key.</summary>
    public bool CompactsByKey => HasPolicy("compact") && !CompactsBySequence;

    private bool DeletesConsumed => configs.GetValueOrDefault(RetentionConsumed) == "true";

    /// <summary>The sum of the size limits of all partitions. Without a limit it is infinite.</summary>
    private double TotalBytes => LimitOf(RetentionBytes) * partitions;

    /// <summary>Describes each config that makes this topic delete or compact records sooner than the source.</summary>
    /// <param name="isConsumed">True if this topic exists to delete records once they are consumed, as a queue does.</param>
    public IEnumerable<string> LossesComparedWith(TopicRetention source, bool isConsumed = false)
    {
        if (LimitOf(RetentionMs) < source.LimitOf(RetentionMs)) yield return Limits(RetentionMs);
        if (LimitOf(RetentionBytes) < source.LimitOf(RetentionBytes)) yield return Limits(RetentionBytes);
        else if (TotalBytes < source.TotalBytes) yield return $"{TextOf(RetentionBytes)} applies to fewer partitions";
        if (DeletesConsumed && !source.DeletesConsumed && !isConsumed) yield return $"{TextOf(RetentionConsumed)} (source: false)";
        if (!CompactsByKey) yield break;
        if (!source.CompactsByKey)
        {
            yield return Both(CleanupPolicy);
            yield break;
        }
        if (NumberOf(MinCompactionLagMs) < source.NumberOf(MinCompactionLagMs)) yield return Both(MinCompactionLagMs);
        if (NumberOf(DeleteRetentionMs) < source.NumberOf(DeleteRetentionMs)) yield return Both(DeleteRetentionMs);

        string Both(string key) => $"{TextOf(key)} (source: {source.ValueOf(key)})";

        string Limits(string key) => source.HasPolicy("delete") ? Both(key) : $"{TextOf(key)} (source: no limit)";
    }

    private bool HasPolicy(string policy) => ConfigRule.Elements(configs.GetValueOrDefault(CleanupPolicy, "")).Contains(policy);

    /// <summary>Returns a limit of time or size, which is infinite if it is negative or the cleanup policy does not apply it.</summary>
    private double LimitOf(string key) => HasPolicy("delete") && NumberOf(key) is { } limit and >= 0 ? limit : double.PositiveInfinity;

    private long? NumberOf(string key) =>
        long.TryParse(configs.GetValueOrDefault(key), CultureInfo.InvariantCulture, out var number) ? number : null;

    private string ValueOf(string key) => configs.GetValueOrDefault(key) is { Length: > 0 } value ? value : "empty";

    private string TextOf(string key) => $"{key}={ValueOf(key)}";
}
