using ActorBroker.Core.Configs;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Configs.TopicConfigs;

namespace ActorBroker.Server.Commands;

/// <summary>The configs that a new target of <c>topics copy</c> gets from the effective configs of the source.</summary>
internal sealed class CopyConfigs
{
    /// <summary>Kafka 4.3 rejects these keys.</summary>
    private static readonly string[] UnknownToKafka =
        [AcceptsDeadLetters, CompactionStrategy, DeliveryDelay, KeyIndex, RetentionConsumed, TimestampDifference];

    /// <summary>These configs would reject, restamp or delay the copied records, so they take effect only after the copy. Until then, each
    /// has the value in this table. Null leaves it unset, which is enough if it has no broker-wide default.</summary>
    private static readonly Dictionary<string, string?> DuringCopy = new()
    {
        [DeliveryDelay] = null,
        [MessageTimestampBeforeMaxMs] = "9223372036854775807",
        [MessageTimestampType] = "CreateTime",
        [TimestampDifference] = null,
    };

    /// <param name="source">The source's configs, as DescribeConfigs returns them.</param>
    /// <param name="toKafka">True if the target cluster is not ActorBroker.</param>
    public CopyConfigs(IEnumerable<DescribeConfigsResponse.Config> source, bool toKafka)
    {
        Initial[MessageTimestampType] = "CreateTime";
        foreach (var config in source.OrderBy(config => config.Name, StringComparer.Ordinal))
        {
            var name = config.Name;
            if (config.Value is not { } value || !CopiedConfigs.Include(config)) continue;
            if (!ByName.ContainsKey(name) || WithoutEffect.Contains(name)) Unsupported.Add(name);
            else if (toKafka && UnknownToKafka.Contains(name)) NotInKafka.Add(name);
            else Add(name, value);
        }
    }

    /// <summary>The configs with which the target is created.</summary>
    public Dictionary<string, string> Initial { get; } = [];

    /// <summary>The configs that are set once the records have been copied.</summary>
    public Dictionary<string, string> Deferred { get; } = [];

    /// <summary>The source's configs that are left out because the target is a Kafka cluster.</summary>
    public List<string> NotInKafka { get; } = [];

    /// <summary>The source's configs that are left out because ActorBroker does not implement them, such as tiered storage.</summary>
    public List<string> Unsupported { get; } = [];

    private void Add(string name, string value)
    {
        if (!DuringCopy.TryGetValue(name, out var temporary) || temporary == value)
        {
            Initial[name] = value;
            return;
        }
        Deferred[name] = value;
        if (temporary is not null) Initial[name] = temporary;
    }
}
