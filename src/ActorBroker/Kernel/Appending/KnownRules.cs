using ActorBroker.Core.Configs;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Appending;

/// <summary>The rules of topics by this broker's newest metadata, also of topics without a replica here. Writers use them to build batches
/// that the leader will accept. Not thread-safe.</summary>
internal sealed class KnownRules(BrokerId self, MetadataCache metadata, BrokerSettings settings)
{
    private readonly Dictionary<string, TopicRecordRules> _rules = new(StringComparer.Ordinal);
    private object? _configs;

    public TopicRecordRules Of(string topic)
    {
        var image = metadata.Current;
        if (!ReferenceEquals(image.Configs, _configs)) _rules.Clear();
        _configs = image.Configs;
        if (!_rules.TryGetValue(topic, out var rules))
            _rules.Add(topic, rules = new TopicSettings(topic, image, self, settings).RecordRules);
        return rules;
    }
}
