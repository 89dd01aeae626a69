using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Patterns;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Queues;

/// <summary>The controller's rules for setting and deleting policies.</summary>
internal static class PolicyRules
{
    /// <summary>Each declaration is matched against the policies of its virtual host.</summary>
    private const int MaxPerHost = 256;

    private const int MaxPolicies = 10_000;
    private const int MaxNameLength = 255;
    private const int MaxPatternLength = 1024;
    private const int MaxDefinitionLength = 4096;

    public static Decision Decide(MetadataImage image, ControllerCommand.ChangePolicy command)
    {
        try
        {
            var edit = new RouteEdit(image);
            Change(edit, command.VirtualHost, command.Name, command.Policy is { } policy ? Checked(policy, image.Routes) : null);
            return new(edit.Finish(), new RoutesResponse(ApiResult.Ok));
        }
        catch (Exception e) when (e is FormatException or PatternException)
        {
            return new([], new RoutesResponse(new(ErrorCode.InvalidRequest, $"Invalid policy. {e.Message}")));
        }
    }

    /// <summary>The journal may commit only the first events of a long decision. Repeating the command then adds the others.</summary>
    private static void Change(RouteEdit edit, string host, string name, PolicyImage? policy)
    {
        var before = edit.Image.Routes;
        var current = before.Policies.GetValueOrDefault((host, name));
        var after = policy is null ? before.Policies.Remove((host, name)) : before.Policies.SetItem((host, name), policy);
        var matcher = new PolicyMatcher(after.Values.Where(each => each.VirtualHost == host));
        var changed = new PolicyMatcher(policy is null ? [] : [policy]);
        List<MetadataEvent.PolicyApplied> changes = [];
        foreach (var (target, applied) in before.PolicyTargetsIn(host))
        {
            // Matching all policies against all names would block the controller for seconds.
            if (applied != name && changed.Select(before, target) is null) continue;
            var selected = matcher.Select(before, target);
            if (selected != applied) changes.Add(new(target, selected));
        }

        // A queue that leaves the policy must not get its new definition, not even for a moment: a limit would drop messages.
        foreach (var leaves in changes.Where(change => change.Policy != name)) edit.Add(leaves);
        if (policy != current) edit.Add(new MetadataEvent.PolicyChanged(host, name, policy));
        foreach (var joins in changes.Where(change => change.Policy == name)) edit.Add(joins);
    }

    private static PolicyImage Checked(PolicyImage policy, RouteTable routes)
    {
        if (policy.Name.Length is 0 or > MaxNameLength || policy.VirtualHost.Length is 0 or > MaxNameLength)
            throw new FormatException($"The policy name and virtual host must each be 1 to {MaxNameLength} characters long.");
        if (policy.Pattern.Length > MaxPatternLength) throw new FormatException($"The pattern exceeds {MaxPatternLength} characters.");
        if (policy.Definition.Length > MaxDefinitionLength)
            throw new FormatException($"The definition exceeds {MaxDefinitionLength} characters.");
        if (!PolicyImage.Scopes.Contains(policy.ApplyTo))
            throw new FormatException($"'apply-to' must be one of {string.Join(", ", PolicyImage.Scopes)}.");
        var others = routes.Policies.Remove((policy.VirtualHost, policy.Name));
        if (others.Count >= MaxPolicies || others.Keys.Count(key => key.Host == policy.VirtualHost) >= MaxPerHost)
            throw new FormatException($"Too many policies. The limit is {MaxPerHost} per virtual host and {MaxPolicies} per cluster.");
        var alternate = PolicyDefinition.Parse(policy.Definition).Alternate;
        return policy with { Alternate = alternate is null ? null : QueueNames.Of(policy.VirtualHost, alternate) };
    }
}
