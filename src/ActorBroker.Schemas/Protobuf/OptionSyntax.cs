namespace ActorBroker.Schemas.Protobuf;

/// <summary>An option as written in the source, or a field inside its value.</summary>
/// <remarks><c>(a).b = 1</c> is represented like <c>(a) = { b: 1 }</c>, and a list like one assignment per element.</remarks>
/// <param name="IsExtension">Whether the name was in parentheses or brackets.</param>
internal sealed record OptionSyntax(ProtoToken Name, bool IsExtension, OptionSyntax.Literal Value)
{
    /// <summary>Leaves room for the declarations around an option, within the recursion limit of a descriptor's readers.</summary>
    public const int MaxDepth = 32;

    public abstract record Literal;

    /// <summary>A number, a Boolean or an enum value.</summary>
    public sealed record Word(string Text) : Literal;

    public sealed record Quoted(byte[] Bytes) : Literal;

    public sealed record Aggregate(List<OptionSyntax> Fields) : Literal;

    /// <summary>Parses <c>name = value</c>.</summary>
    public static List<OptionSyntax> Parse(ProtoLexer lexer)
    {
        var path = new List<(ProtoToken Name, bool IsExtension)>();
        do
        {
            var isExtension = lexer.TryTake("(");
            var name = lexer.Take(TokenKind.Word, "an option name or '='");
            if (isExtension) lexer.Expect(")");
            var parts = isExtension ? [name.Text] : name.Text.Split('.', StringSplitOptions.RemoveEmptyEntries);
            path.AddRange(parts.Select(part => (name with { Text = part }, isExtension)));
        }
        while (path.Count == 0 || !lexer.TryTake("="));

        var values = ParseValues(lexer, path.Count);
        for (var i = path.Count - 1; i > 0; i--)
            values = [new Aggregate(values.ConvertAll(value => new OptionSyntax(path[i].Name, path[i].IsExtension, value)))];
        return values.ConvertAll(value => new OptionSyntax(path[0].Name, path[0].IsExtension, value));
    }

    private static List<Literal> ParseValues(ProtoLexer lexer, int depth)
    {
        if (depth > MaxDepth) throw lexer.Next.Error($"An option is nested more than {MaxDepth} levels deep.");
        if (!lexer.TryTake("[")) return [ParseValue(lexer, depth)];
        var values = new List<Literal>();
        while (!lexer.TryTake("]"))
        {
            values.Add(ParseValue(lexer, depth));
            lexer.TryTake(",");
        }
        return values;
    }

    private static Literal ParseValue(ProtoLexer lexer, int depth)
    {
        if (lexer.Next.Kind == TokenKind.String) return new Quoted(lexer.TakeString());
        if (lexer.TryTake("{")) return ParseAggregate(lexer, "}", depth);
        if (lexer.TryTake("<")) return ParseAggregate(lexer, ">", depth);
        return new Word(lexer.Take(TokenKind.Word, "a value").Text);
    }

    private static Aggregate ParseAggregate(ProtoLexer lexer, string closing, int depth)
    {
        var fields = new List<OptionSyntax>();
        while (!lexer.TryTake(closing))
        {
            var isExtension = lexer.TryTake("[");
            var name = lexer.Take(TokenKind.Word, "a field name");
            if (isExtension) lexer.Expect("]");
            lexer.TryTake(":");
            fields.AddRange(ParseValues(lexer, depth + 1).Select(value => new OptionSyntax(name, isExtension, value)));
            if (!lexer.TryTake(",")) lexer.TryTake(";");
        }
        return new Aggregate(fields);
    }
}
