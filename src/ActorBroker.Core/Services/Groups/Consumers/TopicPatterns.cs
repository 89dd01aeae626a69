using System.Diagnostics.CodeAnalysis;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Patterns;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>The regular expressions by which members of a group subscribe to topics (KIP-848). An expression must match a topic's whole
/// name. Internal topics never match.</summary>
/// <remarks>A <see cref="Pattern"/> limits the time and memory of each use. Only the matching topics are kept.</remarks>
internal sealed class TopicPatterns
{
    private readonly Dictionary<string, Matches> _matches = [];

    private sealed record Matches(MetadataImage Image, IReadOnlySet<string> Topics);

    /// <param name="error">Why the expression is refused.</param>
    public bool TryAdd(string expression, MetadataImage image, [NotNullWhen(false)] out string? error)
    {
        error = null;
        if (_matches.ContainsKey(expression)) return true;
        try
        {
            _matches.Add(expression, new(image, Match(expression, NamesOf(image))));
            return true;
        }
        catch (PatternException e)
        {
            error = e.Message;
        }
        return false;
    }

    /// <summary>The names of the topics that match.</summary>
    public IReadOnlySet<string> Match(string expression, MetadataImage image)
    {
        // A record from another broker may have an expression that this broker can't read.
        if (!TryAdd(expression, image, out _)) return new HashSet<string>();
        var last = _matches[expression];
        if (ReferenceEquals(last.Image, image)) return last.Topics;
        var topics = NamesOf(image).Where(last.Topics.Contains).ToHashSet();
        var added = NamesOf(image).Where(topic => last.Image.Topic(topic) is null).ToList();
        try
        {
            if (added.Count > 0) topics.UnionWith(Match(expression, added));
        }
        catch (PatternException)
        {
            // Matching the new names takes too long, so the members keep only their other topics.
        }
        _matches[expression] = new(image, topics);
        return topics;
    }

    /// <summary>True if any expression matches the name.</summary>
    public bool IsMatch(string topic, MetadataImage image) =>
        _matches.Keys.ToList().Any(expression => Match(expression, image).Contains(topic));

    /// <summary>Removes the expressions that are not in <paramref name="used"/>.</summary>
    public void Keep(IReadOnlySet<string> used)
    {
        foreach (var expression in _matches.Keys.Where(each => !used.Contains(each)).ToList()) _matches.Remove(expression);
    }

    private static IEnumerable<string> NamesOf(MetadataImage image) =>
        image.Topics.Values.Where(topic => !topic.IsInternal).Select(topic => topic.Name);

    /// <exception cref="PatternException">The expression is invalid, or costs too much.</exception>
    private static HashSet<string> Match(string expression, IEnumerable<string> topics) =>
        [.. topics.Where(new Pattern(expression).IsMatch)];
}
