using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Core.Exchanges;

/// <summary>The controller's rules for exchanges. Each binding to a topic must lead to an existing topic that accepts routed records, and
/// no record may return to an exchange's inbox.</summary>
internal sealed class ExchangeRules : IControllerRules
{
    public Decision? Decide(ClusterState state, ControllerCommand command, ControllerPolicy policy) =>
        command is ControllerCommand.DeclareExchange or ControllerCommand.CreateInbox or ControllerCommand.DeleteExchange
            or ControllerCommand.Bind or ControllerCommand.Unbind
            ? new RouteRules(state.Image, policy, state.FirstEpoch).Decide(command)
            : null;

    public IEnumerable<InternalReplication> GrowingTopics(MetadataImage image, BrokerSettings settings) => QueueTopics.Replication(
        [.. image.Routes.Exchanges.Values.Select(exchange => exchange.DelayTopic).OfType<string>()], image, settings);

    public ApiResult CheckConfigs(MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes) =>
        Delays(changes) && image.Routes.To(new(TargetKind.Topic, topic)).Any()
            ? Refuse($"Topic '{topic}' can't use delayed delivery because it receives records from an exchange. Set "
                + $"{TopicConfigs.DeliveryDelay} on the exchange instead.")
            : ApiResult.Ok;

    /// <summary>Checks a binding to a topic. A binding fits its exchange if it survives the round trip through its text.</summary>
    public static ApiResult CheckBinding(MetadataImage image, ExchangeImage exchange, BindingImage binding)
    {
        var text = binding.ToText(exchange.Type);
        if (Binding.Read(text, exchange.Type, out var read) is { } problem) return Refuse($"Invalid binding '{text}': {problem}.");
        return BindingImage.Of(read!) == binding
            ? CheckTarget(image, exchange.Name, binding.Target.Name)
            : Refuse($"Binding '{text}' is not valid for a {Exchange.TypeNames[(int)exchange.Type]} exchange.");
    }

    /// <summary>Checks the topic of a binding, or the alternate topic.</summary>
    public static ApiResult CheckTarget(MetadataImage image, string exchange, string target)
    {
        if (target.Contains('/', StringComparison.Ordinal))
            return Refuse($"'{target}' is not a topic. To deliver records to actors, bind a topic and consume it with workers.");
        if (image.Topic(target) is null) return Refuse($"Can't bind exchange '{exchange}' to '{target}': the topic does not exist.");
        // A read-only target would stall a running forwarder. Other publishers simply get its error.
        var mayBeReadOnly = image.IsBeingRestored(target) || image.Exchange(exchange) is { HasOwnTopic: false }
            || image.MirrorOf(exchange) is not null;
        var problem = mayBeReadOnly
            ? TopicKinds.ProblemWith(target, image.RoleOf(target), TopicOperation.RouteTo)
            : TopicKinds.ProblemWith(image, target, TopicOperation.RouteTo);
        if (problem is not null) return Refuse(problem);
        return Delays(image.ConfigsOf(ConfigResource.Topic(target)))
            ? Refuse($"Topic '{target}' uses delayed delivery, so it can't receive records from an exchange. Set "
                + $"{TopicConfigs.DeliveryDelay} on exchange '{exchange}' instead.")
            : ApiResult.Ok;
    }

    /// <summary>Checks that no record of an exchange's inbox comes back to that inbox.</summary>
    /// <param name="image">The image with the change.</param>
    public static ApiResult CheckCycles(MetadataImage image, string inbox)
    {
        var cameFrom = new Dictionary<string, string>(StringComparer.Ordinal);
        var next = new Queue<string>([inbox]);
        while (next.TryDequeue(out var from))
        {
            if (image.Exchange(from) is not { HasOwnTopic: true } exchange) continue;
            foreach (var target in TopicsOf(exchange))
            {
                if (!cameFrom.TryAdd(target, from)) continue;
                if (target == inbox)
                    return Refuse($"Records from '{inbox}' would be routed in a loop: {string.Join(" to ", WayTo(inbox, cameFrom))}.");
                next.Enqueue(target);
            }
        }
        return ApiResult.Ok;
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

    private static ApiResult Refuse(string why) => new(ErrorCode.InvalidConfig, why);
}
