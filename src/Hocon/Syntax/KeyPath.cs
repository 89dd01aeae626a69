using System.Text;

namespace Hocon.Syntax;

/// <summary>Dotted keys: <c>a.b."c.d"</c> has three names, the last of them with a dot.</summary>
internal static class KeyPath
{
    /// <summary>Splits a path into its names.</summary>
    /// <exception cref="HoconParserException">The path or a name is empty, or has characters that need quotes.</exception>
    public static string[] Parse(string path, Origin origin = default)
    {
        if (path.AsSpan().IndexOfAny('"', '\\', '$') < 0 && path.Length > 0)
            return Checked(path.Split('.'), path, origin);
        var scanner = new Scanner(path, origin.Source);
        var tokens = new List<Token>();
        for (var token = scanner.Next(); token.Kind != TokenKind.End; token = scanner.Next()) tokens.Add(token);
        return FromTokens(tokens, origin);
    }

    /// <summary>Splits unquoted text at its dots, but not quoted text. Spaces inside a name belong to it.</summary>
    public static string[] FromTokens(IReadOnlyList<Token> tokens, Origin origin)
    {
        var names = new List<string>();
        var name = new StringBuilder();
        var quoted = false;
        foreach (var token in tokens)
        {
            switch (token.Kind)
            {
                case TokenKind.Quoted:
                    quoted = true;
                    name.Append(token.Text);
                    break;
                case TokenKind.Unquoted:
                    var pieces = token.Text.Split('.');
                    for (var i = 0; i < pieces.Length; i++)
                    {
                        if (i > 0) Close();
                        name.Append(pieces[i]);
                    }

                    break;
                case TokenKind.Space:
                    if (name.Length > 0 || quoted) name.Append(token.Text);
                    break;
                default:
                    throw new HoconParserException(token.Origin, $"{token} can't be part of a key; put it in quotes");
            }
        }

        Close();
        return [.. names];

        void Close()
        {
            var text = quoted ? name.ToString() : name.ToString().Trim();
            if (text.Length == 0 && !quoted)
                throw new HoconParserException(
                    origin, "a key has a leading, trailing or repeated dot; use \"\" for an empty path element");
            names.Add(text);
            name.Clear();
            quoted = false;
        }
    }

    /// <summary>Writes names as a path for <see cref="Parse"/>.</summary>
    public static string Render(IEnumerable<string> names) => string.Join('.', names.Select(RenderName));

    public static string RenderName(string name) =>
        name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') ? name : Renderer.Quote(name);

    private static string[] Checked(string[] names, string path, Origin origin)
    {
        for (var i = 0; i < names.Length; i++)
            if ((names[i] = names[i].Trim()).Length == 0)
                throw new HoconParserException(origin, $"path '{path}' contains an empty element");
        return names;
    }
}
