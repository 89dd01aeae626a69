namespace Hocon.Syntax;

/// <summary>
/// Parses statements such as <c>include "x"</c>, <c>include file("x")</c> and <c>include required(file("x"))</c>.
/// </summary>
internal static class IncludeStatement
{
    private static readonly string[] Functions = ["required(", "file(", "url(", "classpath(", "resource("];

    /// <summary>Returns whether <c>include</c> before this token is a statement, and not only a key.</summary>
    public static bool StartsWith(Token afterInclude) => afterInclude.Kind switch
    {
        TokenKind.Quoted => true,
        TokenKind.Unquoted => Array.Exists(Functions, f => afterInclude.Text.StartsWith(f, StringComparison.Ordinal)),
        _ => false,
    };

    /// <param name="tokens">The tokens after the word <c>include</c>, up to the end of the statement.</param>
    /// <param name="origin">The start of the statement.</param>
    public static Include Parse(IEnumerable<Token> tokens, Origin origin)
    {
        string? name = null;
        var shape = "";
        foreach (var token in tokens)
        {
            if (token.Kind == TokenKind.Space) continue;
            shape += token.Kind == TokenKind.Quoted ? "\"\"" : token.Text;
            if (token.Kind == TokenKind.Quoted) name = token.Text;
        }

        var required = shape.StartsWith("required(", StringComparison.Ordinal) && shape.EndsWith(')');
        IncludeKind? kind = (required ? shape["required(".Length..^1] : shape) switch
        {
            "\"\"" or "file(\"\")" => IncludeKind.File,
            "url(\"\")" => IncludeKind.Url,
            "classpath(\"\")" or "resource(\"\")" => IncludeKind.Resource,
            _ => null,
        };
        if (kind is null || string.IsNullOrEmpty(name))
            throw new HoconParserException(origin,
                "include takes a quoted name, or file(\"...\"), url(\"...\"), classpath(\"...\"), optionally wrapped in required(...)");
        return new Include(kind.Value, RelativeTo(origin.Source, kind.Value, name), required, origin);
    }

    /// <summary>The path of a relative file starts at the folder of the including file.</summary>
    private static string RelativeTo(string? includer, IncludeKind kind, string name)
    {
        if (kind != IncludeKind.File || includer is null || Path.IsPathRooted(name)) return name;
        var folder = Path.GetDirectoryName(includer);
        return string.IsNullOrEmpty(folder) ? name : Path.Combine(folder, name);
    }
}

internal enum IncludeKind
{
    File,
    Url,
    Resource,
}

/// <summary>An include statement. If it is required, a missing source is an error.</summary>
internal sealed record Include(IncludeKind Kind, string Name, bool Required, Origin Origin);

/// <returns>The text of the include, or null if it was not found.</returns>
internal delegate string? IncludeLoader(Include include);
