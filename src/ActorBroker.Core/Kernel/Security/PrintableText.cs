using System.Buffers;
using System.Globalization;
using System.Text;

namespace ActorBroker.Core.Security;

/// <summary>Escapes text for logs and terminals. Clients choose the names of groups, users and transactions, and such a name must not
/// start a new line, control a terminal, or reverse the text that follows it.</summary>
internal static class PrintableText
{
    private static readonly SearchValues<char> Unsafe = SearchValues.Create(
        [.. Between('\0', '\x1F'), .. Between('\x7F', '\x9F'), .. Between('\u2028', '\u202E'), .. Between('\u2066', '\u2069')]);

    /// <summary>Replaces each control character by its code, such as <c>\u001B</c>.</summary>
    /// <param name="kept">The control characters that belong to the layout of the text.</param>
    public static string Of(string text, string kept = "")
    {
        if (!text.AsSpan().ContainsAny(Unsafe)) return text;
        var escaped = new StringBuilder(text.Length);
        foreach (var c in text)
            if (!Unsafe.Contains(c) || kept.Contains(c, StringComparison.Ordinal)) escaped.Append(c);
            else escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}");
        return escaped.ToString();
    }

    private static IEnumerable<char> Between(char first, char last) => Enumerable.Range(first, last - first + 1).Select(c => (char)c);
}
