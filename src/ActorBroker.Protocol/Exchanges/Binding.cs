using System.Collections.Immutable;
using System.Text;

namespace ActorBroker.Protocol.Exchanges;

/// <summary>A header that a record must have.</summary>
/// <param name="Value">The value that the header must have, or null for any value.</param>
public readonly record struct HeaderCondition(string Name, string? Value);

/// <summary>A route from an exchange to a topic, a queue or another exchange.</summary>
/// <remarks>
/// The text format is <c>TARGET</c>, <c>TARGET?KEY</c>, or for a headers exchange <c>TARGET?all&amp;NAME=VALUE&amp;NAME</c>, where
/// <c>any</c> instead of <c>all</c> requires only one header to match. The characters <c>% , &amp; =</c> and spaces are percent-encoded,
/// such as <c>%2C</c> for a comma.
/// </remarks>
/// <param name="Target">The name of a topic, <c>queue:NAME</c> or <c>exchange:NAME</c>.</param>
/// <param name="Key">The routing key or its pattern.</param>
/// <param name="MatchesAny">Whether a single matching header is sufficient.</param>
public sealed record Binding(string Target, string Key, ImmutableArray<HeaderCondition> Headers, bool MatchesAny)
{
    internal const string QueuePrefix = "queue:", ExchangePrefix = "exchange:";

    private const string All = "all", Any = "any";

    public Binding(string target, string key = "") : this(target, key, [], false)
    {
    }

    /// <returns>Null if the text is valid; otherwise, a description of the problem.</returns>
    public static string? Read(string text, ExchangeType type, out Binding? binding)
    {
        binding = null;
        var at = text.IndexOf('?', StringComparison.Ordinal);
        var (target, pattern) = at < 0 ? (text, "") : (text[..at], text[(at + 1)..]);
        if (type == ExchangeType.Headers) return ReadHeaders(target, pattern, out binding);
        var key = Uri.UnescapeDataString(pattern);
        if (type == ExchangeType.Fanout && key.Length > 0) return "fanout exchanges do not use routing keys";
        if (Encoding.UTF8.GetByteCount(key) > Exchange.MaxKeyBytes) return $"a routing key must not exceed {Exchange.MaxKeyBytes} bytes";
        if (type == ExchangeType.Topic && Array.Exists(key.Split('.'), word => word.Length > 1 && word.AsSpan().ContainsAny('*', '#')))
            return "* and # must be whole dot-separated words";
        binding = new(target, key);
        return null;
    }

    /// <summary>Also compares the elements of <see cref="Headers"/>.</summary>
    public bool Equals(Binding? other) => other is not null && (Target, Key, MatchesAny) == (other.Target, other.Key, other.MatchesAny)
        && Headers.AsSpan().SequenceEqual(other.Headers.AsSpan());

    public override int GetHashCode() => HashCode.Combine(Target, Key);

    internal string ToText(ExchangeType type)
    {
        if (type != ExchangeType.Headers) return Key.Length == 0 ? Target : $"{Target}?{Escape(Key)}";
        var text = new StringBuilder(Target).Append('?').Append(MatchesAny ? Any : All);
        foreach (var (name, value) in Headers)
        {
            text.Append('&').Append(Escape(name));
            if (value is not null) text.Append('=').Append(Escape(value));
        }
        return text.ToString();
    }

    private static string? ReadHeaders(string target, string pattern, out Binding? binding)
    {
        binding = null;
        var parts = pattern.Split('&');
        if (parts[0] is not (All or Any)) return $"'{target}?' must be followed by {All} or {Any}, and then the headers";
        var headers = parts.Skip(1).Select(part => part.Split('=', 2)).Select(part => new HeaderCondition(
            Uri.UnescapeDataString(part[0]), part.Length == 1 ? null : Uri.UnescapeDataString(part[1]))).Distinct().ToImmutableArray();
        if (headers.Any(header => header.Name.Length == 0)) return "a header name is empty";
        if (headers.IsEmpty && parts[0] == Any) return "'any' requires at least one header";
        binding = new(target, "", headers, parts[0] == Any);
        return null;
    }

    private static string Escape(string text)
    {
        var escaped = new StringBuilder();
        foreach (var c in text)
            if (c is '%' or ',' or '&' or '=' || c < ' ' || char.IsWhiteSpace(c)) escaped.Append(Uri.EscapeDataString(c.ToString()));
            else escaped.Append(c);
        return escaped.ToString();
    }
}
