using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;

namespace ActorBroker.Core.Mirroring;

/// <summary>Selects the exchanges, bindings and policies that a mirror of queues copies. The bindings of a read-only topic or queue follow
/// the source. Exchanges and policies may also serve this cluster's own queues, so they are never changed or deleted.</summary>
/// <param name="source">The source's queues and exchanges.</param>
/// <param name="topics">The names of the topics that follow the source, or are about to.</param>
internal sealed class MirroredDefinitions(MetadataImage source, MetadataImage image, IReadOnlySet<string> topics)
{
    private readonly CopiedDefinitions _missing = new(source, image);

    /// <summary>Returns the exchanges, and the policies that apply to them or to the mirrored queues.</summary>
    public List<Definition> BeforeTopics(Findings findings)
    {
        var applied = source.Routes.Exchanges.Values.Select(exchange => (exchange.VirtualHost, exchange.Policy?.Name))
            .Concat(topics.Select(source.Queue).OfType<QueueImage>().Select(queue => (queue.VirtualHost, queue.Policy?.Name)))
            .ToHashSet();
        foreach (var (key, policy) in source.Routes.Policies.Where(each => applied.Contains(each.Key)))
        {
            var own = image.Routes.Policies.GetValueOrDefault(key);
            if (own is not null && own != policy)
                findings.Warn($"Policy '{key.Name}' differs from the source's. A mirror never changes a policy, so update it here.");
            if (own is not null || LocalQueueOf(policy) is not { } queue) continue;
            applied.Remove(key);
            findings.Add(
                topic: null,
                $"The source's policy '{key.Name}' would also apply to queue '{queue.DisplayName()}', which is not mirrored. Create a "
                + "policy with that name here.");
        }
        var skipped =
            from exchange in source.Routes.Exchanges.Values
            where exchange.Delays && image.Exchange(exchange.Name) is null && !topics.Contains(exchange.DelayTopic!)
                && exchange.Bindings.Any(binding => IsFollowing(exchange, binding.Target))
            orderby exchange.Name
            select exchange;
        foreach (var exchange in skipped)
            findings.Warn($"Exchange '{exchange.DisplayName()}' delays messages. To copy it, also select topic '{exchange.DelayTopic}'.");
        return [.. _missing.Policies(key => applied.Contains(key)), .. _missing.Exchanges(_ => true)];
    }

    /// <summary>Returns the bindings to add, and then those to remove. The topics must exist.</summary>
    public List<Definition> AfterTopics(MirrorToken mirror, Findings findings) =>
    [
        .. _missing.Bindings(IsWanted, _missing.Exists, findings),
        .. from exchange in image.Routes.Exchanges.Values.OrderBy(each => each.Name, StringComparer.Ordinal)
           from binding in exchange.Bindings
           where IsFollowing(exchange, binding.Target) && source.Exchange(exchange.Name)?.Bindings.Contains(binding) is not true
           select new Definition(
               $"the removal of a binding from exchange '{exchange.DisplayName()}'",
               new ControllerCommand.RemoveMirroredBinding(mirror, exchange.Name, binding)),
    ];

    /// <summary>Returns whether a binding follows the source, because the topic at either end of it does.</summary>
    public static bool IsFollowing(ExchangeImage exchange, Target target, Func<string, bool> topicFollows) =>
        (exchange.HasOwnTopic && topicFollows(exchange.Name)) || (target.Kind is not TargetKind.Exchange && topicFollows(target.Name));

    /// <summary>Returns one of this cluster's own queues that the policy matches, whose messages its limits could drop.</summary>
    private QueueImage? LocalQueueOf(PolicyImage policy)
    {
        var matcher = new PolicyMatcher([policy]);
        return image.Queues.Values.Where(queue => queue.VirtualHost == policy.VirtualHost && !topics.Contains(queue.Name))
            .OrderBy(queue => queue.Name, StringComparer.Ordinal)
            .FirstOrDefault(queue => matcher.Select(image.Routes, new(TargetKind.Queue, queue.Name)) is not null);
    }

    /// <summary>The bindings of an inbox that is writable here belong to this cluster.</summary>
    private bool IsWanted(ExchangeImage exchange, Target target) =>
        (image.Exchange(exchange.Name) is { HasOwnTopic: false } || topics.Contains(exchange.Name))
        && (target.Kind is TargetKind.Exchange || IsFollowing(exchange, target));

    private bool IsFollowing(ExchangeImage exchange, Target target) => IsFollowing(exchange, target, topics.Contains);
}
