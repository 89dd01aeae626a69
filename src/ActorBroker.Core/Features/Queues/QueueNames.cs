using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Queues;

/// <summary>Maps the label that a client gives a queue or an exchange to its name in the cluster, which is a legal name of a
/// topic.</summary>
/// <remarks>A plain label is its own name. In another virtual host than <c>/</c>, the name starts with <c>HOST--</c>, so that a prefixed
/// ACL covers the host. Any other label keeps its legal characters and gets a hash. Different labels or hosts never share a name.</remarks>
internal static class QueueNames
{
    public const string DefaultHost = RouteTable.DefaultHost;

    private const string Separator = "--";
    private const int MaxHostLength = 48, MaxLabelLength = 190, HashLength = 20;

    private static readonly SearchValues<char> Legal =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

    private static readonly SearchValues<char> Hex = SearchValues.Create("0123456789abcdef");

    public static string Of(string virtualHost, string label) => PrefixOf(virtualHost) + Escape(label, MaxLabelLength);

    /// <summary>Returns the start of all names in a virtual host. It is empty for the default host.</summary>
    public static string PrefixOf(string virtualHost) => virtualHost == DefaultHost ? "" : Escape(virtualHost, MaxHostLength) + Separator;

    /// <summary>True if a name, or the start of a name, belongs to the virtual host with this prefix.</summary>
    public static bool IsWithin(string prefix, string name) =>
        prefix.Length == 0 ? !name.Contains(Separator, StringComparison.Ordinal) : name.StartsWith(prefix, StringComparison.Ordinal);

    private static string Escape(string text, int maxLength)
    {
        if (text.Length <= maxLength && IsPlain(text)) return text;
        var name = new StringBuilder();
        foreach (var c in text.AsSpan(0, Math.Min(text.Length, maxLength - HashLength - 2)))
        {
            if (char.IsAsciiLetterOrDigit(c) || (name.Length > 0 && c is '.' or '_')) name.Append(c);
            else if (name.Length > 0 && name[^1] != '-') name.Append('-');
        }

        return $"{name}.h{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, HashLength / 2)}";
    }

    /// <summary>A plain label can't be mistaken for an internal topic, a name in another host, or a name with a hash.</summary>
    private static bool IsPlain(ReadOnlySpan<char> text) =>
        text is not ([] or "." or ".." or ['-', ..] or [.., '-'] or ['_', '_', ..]) && !text.ContainsAnyExcept(Legal)
        && !text.Contains(Separator, StringComparison.Ordinal)
        && !(text.Length > HashLength && text[..^HashLength] is [.., '.' or '_', 'h'] && !text[^HashLength..].ContainsAnyExcept(Hex));
}
