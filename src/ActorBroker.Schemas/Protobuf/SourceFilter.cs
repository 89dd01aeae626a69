using System.Globalization;
using System.Text;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Prepares untrusted source for protobuf-net's parser.</summary>
/// <remarks>That parser recurses without a limit and takes quadratic time per scope, so both are checked here. It reveals imports only
/// through a linker that can take exponential time, and it loses parts of option values. So imports are extracted here, and each group of
/// options is replaced by a placeholder option whose value is an index into <see cref="Options"/>.</remarks>
internal sealed class SourceFilter
{
    private readonly ProtoLexer _lexer;
    private readonly ParseBudget _budget;

    /// <summary>The blocks that enclose the current token. The file itself is at the bottom.</summary>
    private readonly Stack<Scope> _scopes = new([new Scope(isEnum: false)]);

    /// <summary>The first token of the current statement, or null between statements.</summary>
    private string? _keyword;

    public SourceFilter(string text, ParseBudget budget)
    {
        _lexer = new ProtoLexer(text);
        _budget = budget;
        while (_lexer.Next.Kind != TokenKind.End) FilterNext();
    }

    public List<ProtoToken> Tokens { get; } = [];

    public List<(string Path, bool IsPublic)> Imports { get; } = [];

    public List<List<OptionSyntax>> Options { get; } = [];

    private void FilterNext()
    {
        var token = _lexer.Take();
        var startsStatement = _keyword is null;
        _keyword ??= token.Text;
        switch (token.Text)
        {
            case "edition" when startsStatement && _scopes.Count == 1:
                throw token.Error(Linker.EditionsNotSupported);
            case "import" when startsStatement && _scopes.Count == 1:
                ExtractImport();
                break;
            case "option" when startsStatement:
                Emit(token, "option", Placeholder(OptionSyntax.Parse(_lexer)), ";");
                _lexer.Expect(";");
                _keyword = null;
                break;
            case "[":
                Emit(token, "[", Placeholder(ParseOptionList()), "]");
                break;
            case "," when _keyword == "extensions":
                // The parser skips the token that follows this comma.
                Emit(token, ";", "extensions");
                break;
            default:
                TrackScope(token);
                Emit(token, Respell(token));
                break;
        }
    }

    private void ExtractImport()
    {
        var isPublic = _lexer.TryTake("public");
        if (!isPublic) _lexer.TryTake("weak");
        Imports.Add((Encoding.UTF8.GetString(_lexer.TakeString()), isPublic));
        _lexer.Expect(";");
        _keyword = null;
    }

    private List<OptionSyntax> ParseOptionList()
    {
        var options = OptionSyntax.Parse(_lexer);
        while (_lexer.TryTake(",")) options.AddRange(OptionSyntax.Parse(_lexer));
        _lexer.Expect("]");
        return options;
    }

    private string Placeholder(List<OptionSyntax> options)
    {
        Options.Add(options);
        return $"(placeholder) = {Options.Count - 1}";
    }

    private void TrackScope(ProtoToken token)
    {
        var scope = _scopes.Peek();
        if (token.Text is ";" or "," or "{")
        {
            // The parser compares each declaration, except an enum value, with all earlier ones.
            scope.Declarations++;
            if (!scope.IsEnum || _keyword == "reserved") _budget.Spend(scope.Declarations);
        }
        if (token.Text == "{") _scopes.Push(_keyword is "oneof" or "extend" ? scope : new Scope(_keyword == "enum"));
        if (_scopes.Count > SchemaLimits.MaxSchemaDepth)
            throw token.Error($"The schema is nested more than {SchemaLimits.MaxSchemaDepth} levels deep.");
        if (token.Text == "}" && _scopes.Count == 1) throw token.Error("Unexpected '}'.");
        if (token.Text == "}") _scopes.Pop();

        // The parser would let these statements end without a semicolon, which would hide the start of the next statement from this class.
        var endsPackage = _keyword == "package" && _scopes.Count == 1 && Tokens is [.., { Text: "package" }];
        var endsMap = _keyword == "map" && Tokens is [.., { Text: "=" }];
        if ((endsPackage || endsMap) && _lexer.Next.Text is not (";" or "[")) throw token.Error("Expected ';'.");
        if (Tokens is [.., { Text: "]" }] && token.Text is not (";" or "{")) throw token.Error("Expected ';'.");
        if (token.Text is ";" or "{" or "}") _keyword = null;
    }

    /// <summary>The parser reads octal numbers as decimal, and corrupts characters outside the Basic Multilingual Plane.</summary>
    private string Respell(ProtoToken token)
    {
        // It also takes a negative number after "reserved" for a name, but reads the two's complement correctly.
        if (_keyword == "reserved" && ProtoLiterals.ParseInteger(token.Text) is { } number && number < 0 && number >= int.MinValue)
            return $"0x{(int)number:X8}";
        if (token.Kind != TokenKind.String)
            return ProtoLiterals.ParseInteger(token.Text)?.ToString(CultureInfo.InvariantCulture) ?? token.Text;
        var bytes = ProtoLiterals.Unescape(token.Text[1..^1]) ?? throw token.Error("Invalid escape sequence in a string.");
        return ProtoLiterals.Quote(bytes, isText: false);
    }

    private void Emit(ProtoToken origin, params ReadOnlySpan<string> texts)
    {
        foreach (var text in texts) Tokens.Add(origin with { Text = text });
    }

    private sealed class Scope(bool isEnum)
    {
        public bool IsEnum => isEnum;

        public int Declarations { get; set; }
    }
}
