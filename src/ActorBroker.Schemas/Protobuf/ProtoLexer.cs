namespace ActorBroker.Schemas.Protobuf;

internal enum TokenKind
{
    End,

    /// <summary>A keyword, a number with its sign, or a name with its dots.</summary>
    Word,

    /// <summary>A string literal, with its quotes and escapes.</summary>
    String,
    Symbol,
}

internal readonly record struct ProtoToken(TokenKind Kind, string Text, int Line)
{
    public InvalidSchemaException Error(string problem) => new($"Line {Line}: {problem}");
}

/// <summary>Splits .proto source into tokens, and skips comments.</summary>
internal sealed class ProtoLexer
{
    /// <summary>The length of a name, including its package and the enclosing messages.</summary>
    public const int MaxNameLength = 512;

    private readonly string _text;

    /// <summary>The index of the first character after <see cref="Next"/>.</summary>
    private int _position;

    /// <summary>The 1-based line of <see cref="_position"/>.</summary>
    private int _line = 1;

    public ProtoLexer(string text)
    {
        _text = text.TrimStart('\uFEFF');
        Next = Scan();
    }

    public ProtoToken Next { get; private set; }

    public ProtoToken Take()
    {
        var token = Next;
        Next = Scan();
        return token;
    }

    public ProtoToken Take(TokenKind kind, string expected) => Next.Kind == kind ? Take() : throw Unexpected(expected);

    public bool TryTake(string text)
    {
        if (Next.Text != text) return false;
        Take();
        return true;
    }

    public void Expect(string text)
    {
        if (!TryTake(text)) throw Unexpected($"'{text}'");
    }

    /// <summary>Takes a string value. Adjacent literals are concatenated.</summary>
    public byte[] TakeString()
    {
        var bytes = new List<byte>();
        do
        {
            var token = Take(TokenKind.String, "a string");
            bytes.AddRange(ProtoLiterals.Unescape(token.Text[1..^1]) ?? throw token.Error("Invalid escape sequence in a string."));
        }
        while (Next.Kind == TokenKind.String);
        return [.. bytes];
    }

    private InvalidSchemaException Unexpected(string expected) =>
        Next.Error($"Expected {expected}, but found {(Next.Kind == TokenKind.End ? "the end of the schema" : Excerpt.Of(Next.Text))}.");

    private ProtoToken Scan()
    {
        SkipWhitespaceAndComments();
        var start = _position;
        if (start == _text.Length) return new(TokenKind.End, "", _line);
        var first = _text[_position++];
        if (first is '"' or '\'') return ScanString(start);
        if (IsWordCharacter(first)) return ScanWord(start);
        if (first is <= ' ' or > '~') throw Error($"Unexpected character U+{(int)first:X4}.");
        return new(TokenKind.Symbol, first.ToString(), _line);
    }

    private ProtoToken ScanWord(int start)
    {
        while (_position < _text.Length && IsWordCharacter(_text[_position])) _position++;
        if (_position - start > MaxNameLength + 1) throw Error($"A name or number is longer than {MaxNameLength} characters.");
        return new(TokenKind.Word, _text[start.._position], _line);
    }

    private ProtoToken ScanString(int start)
    {
        while (_position < _text.Length && _text[_position] != '\n')
        {
            var character = _text[_position++];
            if (character == _text[start]) return new(TokenKind.String, _text[start.._position], _line);
            if (character == '\\') _position++;
        }
        throw Error("Unterminated string.");
    }

    private void SkipWhitespaceAndComments()
    {
        while (_position < _text.Length)
        {
            var rest = _text.AsSpan(_position);
            var length = rest switch
            {
                ['/', '/', ..] => rest.IndexOf('\n') is >= 0 and var end ? end : rest.Length,
                ['/', '*', ..] => rest[2..].IndexOf("*/") is >= 0 and var end ? end + 4 : throw Error("Unterminated comment."),
                _ => char.IsWhiteSpace(rest[0]) ? 1 : 0,
            };
            if (length == 0) return;
            _line += rest[..length].Count('\n');
            _position += length;
        }
    }

    private InvalidSchemaException Error(string problem) => new($"Line {_line}: {problem}");

    private static bool IsWordCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character is '_' or '.' or '-' or '+';
}

/// <summary>Quotes untrusted text for an error message.</summary>
internal static class Excerpt
{
    private const int MaxLength = 200;

    public static string Of(string text)
    {
        if (text.Length <= MaxLength) return $"'{text}'";
        var length = char.IsHighSurrogate(text[MaxLength - 1]) ? MaxLength - 1 : MaxLength;
        return $"'{text[..length]}...'";
    }
}
