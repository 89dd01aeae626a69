using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>Converts the topic config <c>sinks</c>, a list of elements like <c>archive?format=parquet&amp;linger.ms=5000</c>.</summary>
internal static class OldSinks
{
    public const string ConfigKey = "sinks";

    public static IEnumerable<MetadataEvent> Convert(TopicImage topic, ImmutableSortedDictionary<string, string> configs)
    {
        if (!configs.TryGetValue(ConfigKey, out var list)) yield break;
        yield return OldTopics.RemoveConfigs(topic, [ConfigKey]);
        foreach (var parts in ConfigRule.Elements(list).Select(element => element.Split('?', 2)))
        {
            var options = parts[1].Split('&', StringSplitOptions.RemoveEmptyEntries).Select(option => option.Split('=', 2))
                .ToImmutableSortedDictionary(option => option[0], option => Uri.UnescapeDataString(option.ElementAtOrDefault(1) ?? ""));
            var sink = new SinkImage(OldTopics.IdOf(topic.Id, parts[0]), parts[0], topic.Id, Revision: 0, options);
            yield return new SinkChanged(sink);
            yield return OldPosition.OfSink(sink).Mark();
        }
    }
}
