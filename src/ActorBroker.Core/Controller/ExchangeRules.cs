using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Core.Controller;

/// <summary>Checks the bindings of exchanges. Each must lead to an existing topic or a local actor, and no record may return to an
/// exchange.</summary>
internal static class ExchangeRules
{
    /// <summary>Kafka clients can't read a longer config.</summary>
    private const int MaxBindingsLength = short.MaxValue;

    /// <param name="topic">The topic, which need not exist yet.</param>
    /// <param name="changes">The changes of the topic's configs. A null value deletes the key.</param>
    public static Verdict Check(MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes)
    {
        if (Delays(changes) && image.Configs.Any(configs => Of(configs.Value)?.Targets.Contains(topic) is true))
            return Refuse(
                $"{topic} gets records from an exchange, so it can't delay them. Set {TopicConfigs.DeliveryDelay} for the exchange.");
        if (!changes.Keys.Any(Exchange.IsConfig)) return Verdict.Ok;
        var configs = changes.Aggregate(
            image.ConfigsOf(ConfigResource.Topic(topic)),
            (c, change) => change.Value is { } value ? c.SetItem(change.Key, value) : c.Remove(change.Key));
        if (Exchange.Read(configs, out var exchange) is { } problem) return Refuse(problem);
        if (exchange is null) return Verdict.Ok;
        if (TopicImage.IsInternalName(topic)) return Refuse($"{topic} is internal, so it can't be an exchange.");
        if (configs.TryGetValue(Exchange.BindingsKey, out var bindings) && bindings.Length > MaxBindingsLength)
            return Refuse($"{Exchange.BindingsKey} has at most {MaxBindingsLength} characters. Bind the exchange to other exchanges, "
                + "which have the bindings.");
        foreach (var target in exchange.Targets)
        {
            if (Exchange.IsActor(target) && !Exchange.IsLocalActor(target))
                return Refuse($"'{target}' is no path of an actor in the broker's actor system, such as /user/mailer.");
            if (!Exchange.IsActor(target) && target != topic && image.Topic(target) is not { IsInternal: false })
                return Refuse($"{topic} can't be bound to '{target}', because there is no such topic.");
            if (Delays(image.ConfigsOf(ConfigResource.Topic(target))))
                return Refuse(
                    $"'{target}' delays records, so it can't get them from an exchange. "
                    + $"Set {TopicConfigs.DeliveryDelay} for {topic} instead.");
        }
        return CircleOf(image, topic, exchange) is { } circle
            ? Refuse($"Records of {topic} would come back to it: {string.Join(" to ", circle)}.")
            : Verdict.Ok;
    }

    /// <summary>Removes the bindings that lead to a deleted topic. Otherwise a new topic of the same name would get records.</summary>
    public static IEnumerable<MetadataEvent> Unbind(MetadataImage image, string deleted)
    {
        foreach (var (resource, configs) in image.Configs)
        {
            if (Of(configs) is not { } exchange || !exchange.Targets.Contains(deleted)) continue;
            var changes = ImmutableSortedDictionary<string, string?>.Empty;
            var left = exchange.Bindings.Where(b => b.Target != deleted).Select(b => b.ToText(exchange.Type)).ToList();
            if (left.Count < exchange.Bindings.Length)
                changes = changes.Add(Exchange.BindingsKey, left.Count == 0 ? null : string.Join(',', left));
            if (exchange.Alternate == deleted) changes = changes.Add(Exchange.AlternateKey, null);
            yield return new MetadataEvent.ConfigChanged(resource, changes);
        }
    }

    /// <returns>The path of a record from the exchange back to the exchange, or null if there is no such path.</returns>
    private static List<string>? CircleOf(MetadataImage image, string topic, Exchange exchange)
    {
        var cameFrom = new Dictionary<string, string>(StringComparer.Ordinal);
        var next = new Queue<(string Name, Exchange Exchange)>([(topic, exchange)]);
        while (next.TryDequeue(out var from))
            foreach (var target in from.Exchange.Targets)
            {
                if (!cameFrom.TryAdd(target, from.Name)) continue;
                if (target == topic) return WayTo(topic, cameFrom);
                if (Of(image.ConfigsOf(ConfigResource.Topic(target))) is { } further) next.Enqueue((target, further));
            }
        return null;
    }

    private static List<string> WayTo(string topic, Dictionary<string, string> cameFrom)
    {
        List<string> way = [topic];
        do way.Insert(0, cameFrom[way[0]]);
        while (way[0] != topic);
        return way;
    }

    private static Exchange? Of(ImmutableSortedDictionary<string, string> configs)
    {
        if (!configs.ContainsKey(Exchange.TypeKey)) return null;
        Invariant.Holds(Exchange.Read(configs, out var exchange) is null);
        return exchange;
    }

    /// <summary>True if the topic delays records. Such a topic accepts no transactions, but exchanges need them.</summary>
    private static bool Delays<TValue>(ImmutableSortedDictionary<string, TValue> configs) =>
        configs.TryGetValue(TopicConfigs.DeliveryDelay, out var delay) && delay is not (null or "-1");

    private static Verdict Refuse(string why) => new(ErrorCode.InvalidConfig, why);
}
