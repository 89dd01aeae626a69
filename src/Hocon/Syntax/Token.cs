namespace Hocon.Syntax;

internal enum TokenKind
{
    /// <summary>Spaces and tabs within a line, which are significant between the parts of a value.</summary>
    Space,
    NewLine,
    Comma,
    ObjectStart,
    ObjectEnd,
    ArrayStart,
    ArrayEnd,
    /// <summary><c>=</c> or <c>:</c></summary>
    Assign,
    /// <summary><c>+=</c></summary>
    Append,
    Unquoted,
    /// <summary>Text in one or three pairs of quotes, with escapes already replaced.</summary>
    Quoted,
    /// <summary><c>${path}</c>; the text is the path.</summary>
    Reference,
    /// <summary><c>${?path}</c></summary>
    OptionalReference,
    End,
}

internal readonly record struct Token(TokenKind Kind, string Text, Origin Origin)
{
    public override string ToString() => Kind switch
    {
        TokenKind.NewLine => "the end of the line",
        TokenKind.End => "the end of the text",
        TokenKind.Reference => $"${{{Text}}}",
        TokenKind.OptionalReference => $"${{?{Text}}}",
        _ => $"'{Text}'",
    };
}

/// <summary>A position in a document. Lines and columns count from 1, and line 0 means that the program created the value.</summary>
/// <param name="Source">The included file, or null for the document itself.</param>
internal readonly record struct Origin(string? Source, int Line, int Column)
{
    public override string ToString() => (Source, Line) switch
    {
        (null, 0) => "no file",
        (null, _) => $"line {Line}",
        (_, 0) => Source,
        _ => $"{Source}, line {Line}",
    };
}
