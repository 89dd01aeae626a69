using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace ActorBroker.Protocol.Sasl;

/// <summary>The value of <c>sasl.jaas.config</c>, as Kafka's users write it:
/// <c>org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="secret";</c></summary>
/// <param name="Module">The name of the login module without its package.</param>
internal sealed partial record JaasConfig(string Module, ImmutableDictionary<string, string> Options)
{
    private const string UserPrefix = "user_";

    public string? Username => Options.GetValueOrDefault("username");

    public string? Password => Options.GetValueOrDefault("password");

    /// <summary>The users that a broker accepts, with their passwords: <c>user_alice="secret"</c>. Only Kafka's module for PLAIN has
    /// users.</summary>
    public IEnumerable<KeyValuePair<string, string>> Users => Options
        .Where(option => Module == "PlainLoginModule" && option.Key.StartsWith(UserPrefix, StringComparison.Ordinal))
        .Select(option => KeyValuePair.Create(option.Key[UserPrefix.Length..], option.Value));

    /// <exception cref="FormatException">It is no JAAS configuration. The message has no part of the text, which may be secret.</exception>
    public static JaasConfig Parse(string text)
    {
        var tokens = Token().Matches(text).Where(token => !token.Groups["comment"].Success).Select(token => token.Value).ToList();
        if (tokens.Contains("\"") || tokens.Contains("'")) throw new FormatException("missing closing quote");
        if (tokens is not [var module, var flag, .., ";"]
            || flag.ToLowerInvariant() is not ("required" or "requisite" or "sufficient" or "optional"))
            throw new FormatException("expected MODULE required KEY=\"VALUE\" ...;");
        var options = ImmutableDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var option in tokens[2..^1].Chunk(3))
        {
            if (option is not [not ("=" or ";") and var key, "=", not ("=" or ";") and var value])
                throw new FormatException(
                    $"option {options.Count + 1} is not in the form KEY=\"VALUE\", or more than one module is specified");
            options[Unquote(key)] = Unquote(value);
        }
        return new JaasConfig(module[(module.LastIndexOf('.') + 1)..], options.ToImmutable());
    }

    private static string Unquote(string token) =>
        token[0] is '"' or '\'' ? Escape().Replace(token[1..^1], static escape => $"{Unescape(escape.Value[1..])}") : token;

    private static char Unescape(string code) => code[0] switch
    {
        >= '0' and <= '7' => (char)Convert.ToInt32(code, fromBase: 8),
        'a' => '\a',
        'b' => '\b',
        'f' => '\f',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\v',
        var other => other,
    };

    /// <summary>Kafka splits the text by Java's StreamTokenizer: into comments, quoted texts, words and single signs.</summary>
    [GeneratedRegex(
        """(?<comment>/\*.*?(\*/|\z)|//[^\n]*)|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|(?:(?!//|/\*)[^\s=;"'])+|\S""", RegexOptions.Singleline)]
    private static partial Regex Token();

    [GeneratedRegex(@"\\([0-3][0-7]{0,2}|[4-7][0-7]?|.)", RegexOptions.Singleline)]
    private static partial Regex Escape();
}
