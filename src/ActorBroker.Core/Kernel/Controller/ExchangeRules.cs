using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Exchanges;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Core.Controller;

/// <summary>The rules for the configs <c>exchange.*</c>, by which Kafka's tools see and change an exchange. Each of their bindings must
/// lead to an existing topic or a local actor, and no record may return to an exchange's topic.</summary>
internal static class ExchangeRules
{
    /// <summary>Kafka clients can't read a longer config.</summary>
    private const int MaxBindingsLength = short.MaxValue;

    /// <param name="topic">The topic, which need not exist yet.</param>
    /// <param name="changes">The changes of the topic's configs. A null value deletes the key.</param>
    public static Verdict Check(MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes)
    {
        if (Delays(changes) && image.Routes.To(new(TargetKind.Topic, topic)).Any())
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
        if (image.Exchange(topic) is { IsDeclared: true } declared && Conflict(declared, exchange) is { } conflict)
            return Refuse($"A client has declared the exchange {topic} {conflict}.");
        foreach (var target in exchange.Targets)
            if (target != topic && CheckTarget(image, topic, target) is { IsOk: false } refusal) return refusal;
        return CircleOf(image, topic, exchange) is { } circle
            ? Refuse($"Records of {topic} would come back to it: {string.Join(" to ", circle)}.")
            : Verdict.Ok;
    }

    /// <summary>Checks a binding to a topic or an actor. The configs must be able to show it, also if the exchange gets its topic
    /// later.</summary>
    public static Verdict CheckBinding(MetadataImage image, ExchangeImage exchange, BindingImage binding)
    {
        var text = binding.ToText(exchange.Type);
        if (Binding.Read(text, exchange.Type, out var read) is { } problem) return Refuse($"Invalid binding '{text}': {problem}.");
        if (BindingImage.Of(read!) != binding || !ConfigRule.Elements(text).SequenceEqual([text]))
            return Refuse($"The binding '{text}' does not fit an exchange of the type {Exchange.TypeNames[(int)exchange.Type]}.");
        return binding.Target.Kind == TargetKind.Actor && !exchange.HasOwnTopic
            ? Refuse($"Records for an actor wait in the exchange's topic. Create it first: actorbroker exchanges create {exchange.Name}")
            : CheckTarget(image, exchange.Name, binding.Target.Name);
    }

    /// <summary>When a declared exchange gets its topic, adds the exchange's bindings to the configs, so that they are kept.</summary>
    public static ImmutableSortedDictionary<string, string?> Complete(
        MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes) =>
        changes.GetValueOrDefault(Exchange.TypeKey) is not null && image.Exchange(topic) is { HasOwnTopic: false } exchange
        && TextOf(exchange.Type, exchange.Bindings) is { } known
            ? changes.SetItem(Exchange.BindingsKey, $"{known},{changes.GetValueOrDefault(Exchange.BindingsKey)}".TrimEnd(','))
            : changes;

    public static MetadataEvent.ConfigChanged WithBindings(ExchangeImage exchange, IEnumerable<BindingImage> bindings) => new(
        ConfigResource.Topic(exchange.Name),
        ImmutableSortedDictionary<string, string?>.Empty.Add(Exchange.BindingsKey, TextOf(exchange.Type, bindings)));

    public static MetadataEvent.ConfigChanged Without(ExchangeImage exchange, Target target)
    {
        var change = WithBindings(exchange, exchange.Bindings.Where(binding => binding.Target != target));
        return exchange.Alternate == target ? change with { Changes = change.Changes.Add(Exchange.AlternateKey, null) } : change;
    }

    private static string? TextOf(ExchangeType type, IEnumerable<BindingImage> bindings) =>
        string.Join(',', bindings.Where(b => b.Target.FitsConfigs).Select(b => b.ToText(type))) is { Length: > 0 } text ? text : null;

    private static string? Conflict(ExchangeImage declared, Exchange given) =>
        declared.Type != given.Type ? $"with the type {Exchange.TypeNames[(int)declared.Type]}"
        : declared.IsInternal ? "as internal, so producers can't write to it"
        : given.Alternate is not null ? "already, so its alternate can't change"
        : null;

    private static Verdict CheckTarget(MetadataImage image, string exchange, string target)
    {
        if (Exchange.IsActor(target))
            return Exchange.IsLocalActor(target)
                ? Verdict.Ok
                : Refuse($"'{target}' is no path of an actor in the broker's actor system, such as /user/mailer.");
        if (image.Topic(target) is not { IsInternal: false })
            return Refuse($"{exchange} can't be bound to '{target}', because there is no such topic.");
        return Delays(image.ConfigsOf(ConfigResource.Topic(target)))
            ? Refuse($"'{target}' delays records, so it can't get them from an exchange. "
                + $"Set {TopicConfigs.DeliveryDelay} for {exchange} instead.")
            : Verdict.Ok;
    }

    /// <returns>The path of a record from the exchange back to the exchange, or null if there is no such path.</returns>
    private static List<string>? CircleOf(MetadataImage image, string topic, Exchange exchange)
    {
        var cameFrom = new Dictionary<string, string>(StringComparer.Ordinal);
        var next = new Queue<(string Name, IEnumerable<string> Targets)>([(topic, exchange.Targets)]);
        while (next.TryDequeue(out var from))
            foreach (var target in from.Targets)
            {
                if (!cameFrom.TryAdd(target, from.Name)) continue;
                if (target == topic) return WayTo(topic, cameFrom);
                if (image.Exchange(target) is { HasOwnTopic: true } further) next.Enqueue((target, TopicsOf(further)));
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

    private static IEnumerable<string> TopicsOf(ExchangeImage exchange) => exchange.Bindings.Select(binding => binding.Target)
        .Concat(exchange.Alternate is { } alternate ? [alternate] : []).Where(t => t.Kind == TargetKind.Topic).Select(t => t.Name);

    /// <summary>True if the topic delays records. Such a topic accepts no transactions, but exchanges need them.</summary>
    private static bool Delays<TValue>(ImmutableSortedDictionary<string, TValue> configs) =>
        configs.TryGetValue(TopicConfigs.DeliveryDelay, out var delay) && delay is not (null or "-1");

    private static Verdict Refuse(string why) => new(ErrorCode.InvalidConfig, why);
}
