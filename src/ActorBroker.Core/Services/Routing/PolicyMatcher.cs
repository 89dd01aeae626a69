using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Patterns;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Routing;

/// <summary>Selects the policy of a queue or an exchange: the one with the highest priority among those that match. It serves one
/// decision, because each of its patterns has one budget of steps for all names.</summary>
/// <exception cref="PatternException">A pattern is invalid or too costly. The methods can throw this too.</exception>
internal sealed class PolicyMatcher(IEnumerable<PolicyImage> policies)
{
    private readonly List<(PolicyImage Policy, PolicyPattern Pattern)> _policies =
        [.. policies.OrderByDescending(policy => policy.Priority).Select(policy => (policy, PolicyPattern.Of(policy)))];

    /// <summary>Applies the matching policy to a queue or an exchange that the edit has just declared.</summary>
    public static ApiResult ApplyToNew(RouteEdit edit, string host, Target target)
    {
        var routes = edit.Image.Routes;
        try
        {
            var matcher = new PolicyMatcher(routes.Policies.Values.Where(policy => policy.VirtualHost == host));
            if (matcher.Select(routes, target) is { } name) edit.Add(new MetadataEvent.PolicyApplied(target, name));
            return ApiResult.Ok;
        }
        catch (PatternException e)
        {
            return new(ErrorCode.PolicyViolation, $"Failed to evaluate a policy in virtual host '{host}'. {e.Message}");
        }
    }

    /// <returns>The name of the policy, or null if none matches.</returns>
    public string? Select(RouteTable routes, Target target)
    {
        var queue = target.Kind is TargetKind.Queue ? routes.Queues[target.Name] : null;
        var label = queue?.Label ?? routes.Exchanges[target.Name].Label;
        var scope = queue is null ? "exchanges" : queue.IsQuorum() ? "quorum_queues" : "classic_queues";
        foreach (var (policy, pattern) in _policies)
        {
            var applies = policy.ApplyTo == scope || policy.ApplyTo == "all" || (policy.ApplyTo == "queues" && queue is not null);
            if (applies && pattern.IsMatch(label)) return policy.Name;
        }

        return null;
    }
}
