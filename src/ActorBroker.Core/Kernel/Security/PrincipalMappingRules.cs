using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace ActorBroker.Core.Security;

/// <summary>
/// Maps the subject of a client's certificate to the name of a user: <c>ssl.principal.mapping.rules</c> (KIP-371). The first rule that
/// matches the whole subject decides. <c>DEFAULT</c> matches all, and keeps the subject.
/// </summary>
internal sealed class PrincipalMappingRules
{
    /// <summary>Matches RULE:pattern/replacement/ with an optional L or U for lower or upper case. A backslash escapes a slash in the
    /// pattern.</summary>
    private static readonly Regex Syntax = new(
        @"\G\s*(?:(?<default>DEFAULT)|RULE:(?<pattern>(?:\\.|[^\\/])*)/(?<name>(?:\\.|[^\\/])*)/(?<case>[LU]?))\s*(?:,|$)");

    /// <summary>The time limit of a match, because a certificate may have a subject on which a pattern is very slow.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(100);

    private readonly ImmutableArray<Rule> _rules;

    private PrincipalMappingRules(ImmutableArray<Rule> rules) => _rules = rules;

    private sealed record Rule(Regex Pattern, string Name, string Case);

    /// <exception cref="FormatException">A rule is malformed.</exception>
    public static PrincipalMappingRules Parse(string text)
    {
        var rules = ImmutableArray.CreateBuilder<Rule>();
        for (var at = 0; at < text.Length;)
        {
            var match = Syntax.Match(text, at);
            if (!match.Success)
                throw new FormatException(
                    $"expected DEFAULT or RULE:PATTERN/NAME/ optionally followed by L or U, but found '{text[at..]}'");
            var pattern = match.Groups["default"].Success ? ".*" : match.Groups["pattern"].Value;
            try
            {
                rules.Add(new(
                    new Regex($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant | RegexOptions.Singleline, Limit),
                    match.Groups["default"].Success ? "$0" : match.Groups["name"].Value.Replace("\\/", "/", StringComparison.Ordinal),
                    match.Groups["case"].Value));
            }
            catch (ArgumentException e)
            {
                throw new FormatException(e.Message, e);
            }
            at = match.Index + match.Length;
        }
        return new(rules.DrainToImmutable());
    }

    /// <summary>Returns null if no rule matches, or if a rule takes too long. A later rule could make the subject another user.</summary>
    public string? Map(string subject)
    {
        try
        {
            foreach (var rule in _rules)
            {
                if (rule.Pattern.Match(subject) is not { Success: true } match) continue;
                var name = match.Result(rule.Name);
                return rule.Case switch { "L" => name.ToLowerInvariant(), "U" => name.ToUpperInvariant(), _ => name };
            }
            return null;
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }
}
