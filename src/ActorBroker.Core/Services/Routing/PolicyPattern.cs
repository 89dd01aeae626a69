using System.Runtime.CompilerServices;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Patterns;

namespace ActorBroker.Core.Routing;

/// <summary>The compiled pattern of a policy, which is searched in labels. Like a <see cref="Pattern"/>, an instance has one budget of
/// steps and is not thread-safe.</summary>
internal sealed class PolicyPattern
{
    private const string Unless = "^(?!";

    /// <summary>A larger automaton is compiled for each use. So the cache has a few megabytes for a virtual host with the most policies,
    /// instead of a gigabyte.</summary>
    private const int MaxCachedStates = 256;

    /// <summary>Each declaration is matched against all policies of its virtual host. An entry lives as long as its policy. It is only
    /// copied and never matched, so no decision depends on the earlier ones.</summary>
    private static readonly ConditionalWeakTable<PolicyImage, PolicyPattern> Compiled = [];

    private readonly Pattern _required;
    private readonly Pattern? _forbidden;

    private PolicyPattern(Pattern required, Pattern? forbidden)
    {
        _required = required;
        _forbidden = forbidden;
    }

    /// <exception cref="PatternException">The pattern is invalid or too large.</exception>
    public static PolicyPattern Of(PolicyImage policy)
    {
        if (!Compiled.TryGetValue(policy, out var compiled))
        {
            compiled = Compile(policy.Pattern);
            if (compiled._required.States + (compiled._forbidden?.States ?? 0) <= MaxCachedStates) Compiled.AddOrUpdate(policy, compiled);
        }

        return new(compiled._required.Copy(), compiled._forbidden?.Copy());
    }

    /// <exception cref="PatternException">The labels so far have needed too many steps.</exception>
    public bool IsMatch(string label) => _forbidden?.IsFoundIn(label) is not true && _required.IsFoundIn(label);

    /// <summary><see cref="Pattern"/> has no lookahead, but RabbitMQ's documentation recommends a leading negative one, as in
    /// <c>^(?!amq\.).*</c>. That form is matched as two patterns.</summary>
    private static PolicyPattern Compile(string expression)
    {
        if (!expression.StartsWith(Unless, StringComparison.Ordinal)) return new(required: new(expression), forbidden: null);
        for (var end = expression.IndexOf(')', StringComparison.Ordinal); end > 0; end = expression.IndexOf(')', end + 1))
        {
            var excluded = expression[Unless.Length..end];
            if (!IsValid(excluded)) continue; // The parenthesis is escaped, or closes an inner group.
            var rest = expression[(end + 1)..];
            if (rest.Contains('|', StringComparison.Ordinal)) break; // The lookahead may apply to only one alternative.
            return new(required: new($"^{rest}"), forbidden: new($"^(?:{excluded})"));
        }

        throw new PatternException("The regular expression has an unsupported lookahead.");
    }

    private static bool IsValid(string expression)
    {
        try
        {
            _ = new Pattern(expression);
            return true;
        }
        catch (PatternException)
        {
            return false;
        }
    }
}
