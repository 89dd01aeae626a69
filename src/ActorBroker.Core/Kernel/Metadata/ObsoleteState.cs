using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>Detects the sinks, exchanges and durable queues of releases before <see cref="MetadataVersion.V6"/>. They kept their
/// definitions in topic configs and their positions in ordinary groups, and this release migrates neither.</summary>
internal static class ObsoleteState
{
    private const string SinksKey = "sinks", ExchangeTypeKey = "exchange.type";
    private const int MaxListed = 20;

    /// <summary>Returns the error message for a topic config that no longer exists, or null for any other key.</summary>
    public static string? ProblemWithConfig(string key) => key switch
    {
        SinksKey => $"'{key}' is not a topic config. Use: actorbroker sinks create",
        ExchangeTypeKey or "exchange.alternate" => $"'{key}' is not a topic config. Use: actorbroker exchanges create",
        "exchange.bindings" => $"'{key}' is not a topic config. Use: actorbroker exchanges bind",
        _ => null,
    };

    /// <summary>Returns a message that lists the obsolete objects and says what to do, or null if the image has none.</summary>
    public static string? ProblemWith(MetadataImage image)
    {
        var found = ObjectsIn(image).Order(StringComparer.Ordinal).ToList();
        if (found.Count == 0) return null;
        var more = found.Count > MaxListed ? $" and {found.Count - MaxListed} more" : "";
        return "The cluster contains objects from an earlier release that this release can't migrate: "
            + $"{string.Join(", ", found.Take(MaxListed))}{more}. Start the earlier release, let them deliver their records, and delete "
            + "them (actorbroker sinks delete, actorbroker exchanges delete, or actorbroker topics delete for a queue). Then upgrade, run "
            + "'actorbroker cluster upgrade', and create them again. Other topics and groups are not affected.";
    }

    /// <summary>An earlier release moved the topic bindings of a declared exchange into the configs of its new inbox, and removed them
    /// with these configs. Replaying its journal must not leave them behind.</summary>
    public static RouteTable AfterConfigs(RouteTable routes, MetadataEvent.ConfigChanged change)
    {
        if (change.Resource.Type != ConfigResourceType.Topic || change.Changes.GetValueOrDefault(ExchangeTypeKey) is null) return routes;
        if (!routes.Exchanges.TryGetValue(change.Resource.Name, out var exchange)) return routes;
        return exchange.Bindings.Where(binding => binding.Target.Kind == TargetKind.Topic)
            .Aggregate(routes, (table, binding) => table.Apply(new MetadataEvent.BindingChanged(exchange.Name, binding, IsBound: false)));
    }

    private static IEnumerable<string> ObjectsIn(MetadataImage image)
    {
        foreach (var (resource, configs) in image.Configs.Where(each => each.Key.Type == ConfigResourceType.Topic))
        {
            if (configs.GetValueOrDefault(SinksKey) is { Length: > 0 }) yield return $"the sinks of topic '{resource.Name}'";
            if (configs.ContainsKey(ExchangeTypeKey)) yield return $"exchange '{resource.Name}'";
        }
        foreach (var queue in image.Queues.Values.Where(queue => queue.IsDurable && IsPlain(queue.Name)))
            yield return $"queue '{queue.Name}'";
        foreach (var exchange in image.Routes.Exchanges.Values.Where(exchange => exchange.DelayTopic is { } topic && IsPlain(topic)))
            yield return $"delayed exchange '{exchange.Name}'";

        bool IsPlain(string topic) => image.Topic(topic) is not null && image.RoleOf(topic).Kind == TopicKind.Plain;
    }
}
