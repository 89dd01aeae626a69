using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>Converts exchanges. An exchange with its own topic existed through that topic's configs, which also held its bindings to topics
/// and actors. All other bindings were events.</summary>
internal sealed class OldExchanges
{
    private const string TypeKey = "exchange.type";
    private const string BindingsKey = "exchange.bindings";
    private const string AlternateKey = "exchange.alternate";
    private static readonly string[] Keys = [TypeKey, BindingsKey, AlternateKey];

    /// <summary>The bindings that are not in configs, by exchange.</summary>
    private readonly SortedDictionary<string, SortedSet<BindingImage>> _bindings = new(StringComparer.Ordinal);

    /// <summary>Follows the bindings through one old event. Today's image can't, because configs added and removed some.</summary>
    /// <param name="before">The image before the event, which has no bindings.</param>
    public void Replay(MetadataImage before, MetadataEvent change)
    {
        switch (change)
        {
            case BindingChanged { IsBound: true } bound: BindingsOf(bound.Exchange).Add(bound.Binding); break;
            case BindingChanged unbound: BindingsOf(unbound.Exchange).Remove(unbound.Binding); break;
            case ExchangeDeleted deleted: _bindings.Remove(deleted.Name); break;
            case TopicDeleted deleted: LoseTopic(before, before.Topic(deleted.Topic)!.Name); break;
            case ConfigChanged({ Type: ConfigResourceType.Topic, Name: var name }, var changes)
                when changes.TryGetValue(TypeKey, out var type):
                if (type is null) LoseTopic(before, name);
                else BindingsOf(name).RemoveWhere(binding => binding.Target.Kind == TargetKind.Topic); // They move to the configs.
                break;
        }
    }

    /// <param name="image">The image after all old events.</param>
    /// <param name="topics">Its topics, in an order that is the same on each controller.</param>
    public List<MetadataEvent> Convert(MetadataImage image, List<TopicImage> topics)
    {
        List<MetadataEvent> events = [];
        var actorTopics = new HashSet<string>(StringComparer.Ordinal);
        foreach (var topic in topics)
        {
            var configs = image.ConfigsOf(ConfigResource.Topic(topic.Name));
            var role = image.Routes.OfDelayTopic(topic.Name) is { } delaying ? new TopicRole(TopicKind.DelayLog, delaying.Name)
                : configs.ContainsKey(TypeKey) ? new TopicRole(TopicKind.ExchangeInbox, topic.Name)
                : null;
            if (role is null) continue;
            events.AddRange([.. OldTopics.SetRole(image, topic, role), OldPosition.OfExchange(topic).Mark()]);
            if (role.Kind == TopicKind.DelayLog) continue;

            var type = (ExchangeType)Exchange.TypeNames.IndexOf(configs[TypeKey]);
            var alternate = configs.GetValueOrDefault(AlternateKey) is { Length: > 0 } name ? TopicOf(name) : null;
            events.AddRange([OldTopics.RemoveConfigs(topic, Keys), new InboxChanged(topic.Name, type, alternate)]);
            foreach (var text in ConfigRule.Elements(configs.GetValueOrDefault(BindingsKey, "")))
            {
                if (Binding.Read(text, type, out var binding) is { } problem)
                    throw new InvalidDataException($"Exchange '{topic.Name}' has an invalid binding '{text}': {problem}.");
                BindingsOf(topic.Name).Add(BindingImage.Of(binding! with { Target = TopicOf(binding.Target) }));
            }

            // Exchanges can't deliver to actors. A topic takes the place of each actor, so that the records for it are kept.
            string TopicOf(string target)
            {
                if (!target.Contains('/', StringComparison.Ordinal)) return target;
                var replacement = QueueNames.Of(QueueNames.DefaultHost, $"actor/{target.TrimStart('/')}");
                if (actorTopics.Add(replacement)) events.AddRange(CreateLike(topic, configs, replacement));
                return replacement;
            }
        }

        foreach (var (exchange, bindings) in _bindings)
            events.AddRange(bindings.Select(binding => new BindingChanged(exchange, binding, IsBound: true)));
        return events;
    }

    /// <summary>Creates a topic on the brokers of the inbox's first partition. It accepts what the inbox does, and keeps its records until
    /// they are consumed.</summary>
    private static MetadataEvent[] CreateLike(TopicImage inbox, ImmutableSortedDictionary<string, string> configs, string name) =>
    [
        new TopicCreated(new(name, OldTopics.IdOf(inbox.Id, name), [inbox.Partitions[0]])),
        new ConfigChanged(
            ConfigResource.Topic(name),
            configs.RemoveRange([.. Keys, OldSinks.ConfigKey, TopicConfigs.DeliveryDelay])
                .ToImmutableSortedDictionary(config => config.Key, config => (string?)config.Value)
                .SetItem(TopicConfigs.CleanupPolicy, "delete")
                .SetItem(TopicConfigs.RetentionConsumed, "true")
                .SetItem(TopicConfigs.RetentionBytes, "-1")
                .SetItem(TopicConfigs.RetentionMs, "-1")),
    ];

    /// <summary>An exchange that no AMQP client has declared ends with its topic.</summary>
    private void LoseTopic(MetadataImage before, string name)
    {
        if (before.Exchange(name) is null) _bindings.Remove(name);
    }

    private SortedSet<BindingImage> BindingsOf(string exchange) =>
        _bindings.TryGetValue(exchange, out var bindings) ? bindings : _bindings[exchange] = new(BindingImage.Order);
}
