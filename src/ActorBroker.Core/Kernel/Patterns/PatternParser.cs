using System.Globalization;

namespace ActorBroker.Core.Patterns;

/// <summary>A part of a parsed regular expression.</summary>
internal abstract record PatternNode
{
    public sealed record Character(CharClass Class) : PatternNode;

    /// <param name="Holds">The test, which gets the code points before and after a position. -1 is the start or the end of the
    /// text.</param>
    public sealed record Assertion(Func<int, int, bool> Holds) : PatternNode;

    public sealed record Sequence(List<PatternNode> Items) : PatternNode;

    public sealed record Choice(List<PatternNode> Options) : PatternNode;

    /// <param name="Max">The most repetitions, or null if there is no limit.</param>
    public sealed record Repetition(PatternNode Item, int Min, int? Max) : PatternNode;
}

/// <summary>Reads the syntax of RE2/J (https://github.com/google/re2/wiki/Syntax). A match is only true or false, so groups capture
/// nothing, and lazy repetitions are the same as greedy ones.</summary>
internal sealed class PatternParser(string text, string flags)
{
    private const int MaxRepeats = 1000, MaxDepth = 100;

    private int _at;

    /// <summary>The letters of the flags that are on, such as <c>i</c>. A change holds until the end of the enclosing group.</summary>
    private HashSet<char> _flags = [.. flags];

    private ReadOnlySpan<char> Rest => text.AsSpan(_at);

    /// <exception cref="PatternException">The expression is invalid.</exception>
    public PatternNode Parse()
    {
        var all = Choice(depth: 0);
        return Rest.IsEmpty ? all : throw Invalid("unmatched closing parenthesis");
    }

    private PatternNode.Choice Choice(int depth)
    {
        if (depth > MaxDepth) throw Invalid("groups are nested too deeply");
        List<PatternNode> options = [Sequence(depth)];
        while (Take("|")) options.Add(Sequence(depth));
        return new(options);
    }

    private PatternNode.Sequence Sequence(int depth)
    {
        List<PatternNode> items = [];
        while (Rest is not ([] or ['|' or ')', ..]))
        {
            if (Repeats() is var (min, max))
            {
                if (items is [] or [.., PatternNode.Repetition]) throw Invalid("misplaced repetition operator");
                Take("?");
                items[^1] = new PatternNode.Repetition(items[^1], min, max);
            }
            else if (Take(@"\Q"))
                while (!Rest.IsEmpty && !Take(@"\E")) items.Add(Literal(Next()));
            else if (!Take("(")) items.Add(Atom());
            else if (Group(depth) is { } group) items.Add(group);
        }
        return new(items);
    }

    /// <returns>Null if no repetition follows. A brace that starts no repetition is an ordinary character.</returns>
    private (int Min, int? Max)? Repeats()
    {
        if (Take("*")) return (0, null);
        if (Take("+")) return (1, null);
        if (Take("?")) return (0, 1);
        var start = _at;
        if (Take("{") && Number() is { } min && (Take(",") ? Number() : min) is var max && Take("}"))
            return min > MaxRepeats || max > MaxRepeats || max < min ? throw Invalid(
                $"the repeat count must be between 0 and {MaxRepeats}") : (min, max);
        _at = start;
        return null;
    }

    private int? Number()
    {
        if (Rest is not [>= '0' and <= '9', ..] or ['0', >= '0' and <= '9', ..]) return null;
        var value = 0;
        while (Rest is [>= '0' and <= '9', ..]) value = Math.Min((value * 10) + Next() - '0', MaxRepeats + 1);
        return value;
    }

    /// <returns>Null if the parentheses only set flags.</returns>
    private PatternNode.Choice? Group(int depth)
    {
        var outer = _flags;
        if (Take("?P<") || Take("?<"))
        {
            if (Until(">") is var name && (name.Length == 0 || !name.All(c => CharClass.IsWord(c))))
                throw Invalid("invalid group name");
        }
        else if (Take("?"))
        {
            ReadFlags();
            if (Take(")")) return null;
            if (!Take(":")) throw Invalid("group syntax or flag not supported by RE2");
        }
        var group = Choice(depth + 1);
        _flags = outer;
        return Take(")") ? group : throw Invalid("missing closing parenthesis");
    }

    private void ReadFlags()
    {
        _flags = [.. _flags];
        while (Rest is ['i' or 'm' or 's' or 'U', ..]) _flags.Add((char)Next());
        if (Rest is not ['-', 'i' or 'm' or 's' or 'U', ..]) return;
        _at++;
        while (Rest is ['i' or 'm' or 's' or 'U', ..]) _flags.Remove((char)Next());
    }

    private PatternNode Atom()
    {
        var hasLines = _flags.Contains('m');
        if (Take(".")) return Character(_flags.Contains('s') ? [] : [CharClass.Part.Range('\n', '\n')], isNegated: true);
        if (Take("[")) return Bracket();
        if (Take("^")) return new PatternNode.Assertion((before, _) => before < 0 || (hasLines && before == '\n'));
        if (Take("$")) return new PatternNode.Assertion((_, after) => after < 0 || (hasLines && after == '\n'));
        if (Take(@"\A")) return new PatternNode.Assertion(static (before, _) => before < 0);
        if (Take(@"\z")) return new PatternNode.Assertion(static (_, after) => after < 0);
        if (Take(@"\b")) return new PatternNode.Assertion(static (before, after) => CharClass.IsWord(before) != CharClass.IsWord(after));
        if (Take(@"\B")) return new PatternNode.Assertion(static (before, after) => CharClass.IsWord(before) == CharClass.IsWord(after));
        return EscapedSet() is { } set ? Character([set], isNegated: false) : Literal(CodePoint());
    }

    private PatternNode.Character Bracket()
    {
        var isNegated = Take("^");
        List<CharClass.Part> parts = [];
        do parts.Add(PosixSet() ?? EscapedSet() ?? Range()); // A closing bracket in the first place is an ordinary character.
        while (!Take("]"));
        return Character(parts, isNegated);
    }

    private CharClass.Part Range()
    {
        var first = CodePoint();
        var last = Rest is ['-', not ']', ..] && Take("-") ? CodePoint() : first;
        return last >= first ? CharClass.Part.Range(first, last) : throw Invalid("character range is out of order");
    }

    private CharClass.Part? PosixSet()
    {
        if (Rest is not ['[', ':', .. var after] || !after.Contains(":]", StringComparison.Ordinal)) return null;
        _at += "[:".Length;
        var isNegated = Take("^");
        return new(CharClass.Posix(Until(":]")) ?? throw Invalid("unknown POSIX class"), isNegated);
    }

    private CharClass.Part? EscapedSet()
    {
        if (Rest is not ['\\', var letter, ..]) return null;
        var perl = CharClass.OfPerl(letter);
        if (perl is null && letter is not ('p' or 'P')) return null;
        _at += 2;
        if (perl is not null) return perl;
        var (isNegated, name) = Take("{") ? (Take("^"), Until("}")) : (false, $"{(char)Next()}");
        return new(CharClass.Unicode(name) ?? throw Invalid("unknown Unicode category"), isNegated != (letter == 'P'));
    }

    private int CodePoint()
    {
        if (!Take(@"\")) return Next();
        if (Rest is ['0', ..] or [>= '1' and <= '7', >= '0' and <= '7', ..]) return Octal(); // A single digit would be a backreference.
        return Next() switch
        {
            'a' => '\a',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            'x' => Hexadecimal(Take("{") ? Until("}") : $"{(char)Next()}{(char)Next()}"),
            var c when c == '_' || !CharClass.IsWord(c) => c,
            _ => throw Invalid("escape sequence not supported by RE2"),
        };
    }

    private int Octal()
    {
        var value = 0;
        for (var digits = 0; digits < 3 && Rest is [>= '0' and <= '7', ..]; digits++) value = (value * 8) + Next() - '0';
        return value;
    }

    private int Hexadecimal(string digits) =>
        int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value) && value is >= 0 and <= 0x10FFFF
            ? value
            : throw Invalid("invalid hexadecimal code point");

    private PatternNode.Character Literal(int c) => Character([CharClass.Part.Range(c, c)], isNegated: false);

    private PatternNode.Character Character(List<CharClass.Part> parts, bool isNegated) => new(new(parts, isNegated, _flags.Contains('i')));

    private bool Take(string expected)
    {
        var isNext = Rest.StartsWith(expected, StringComparison.Ordinal);
        if (isNext) _at += expected.Length;
        return isNext;
    }

    private string Until(string end)
    {
        var length = Rest.IndexOf(end, StringComparison.Ordinal);
        if (length < 0) throw Invalid($"'{end}' is missing");
        var found = text.Substring(_at, length);
        _at += length + end.Length;
        return found;
    }

    private int Next()
    {
        if (Rest.IsEmpty) throw Invalid("unexpected end of expression");
        System.Text.Rune.DecodeFromUtf16(Rest, out var rune, out var length);
        _at += length;
        return rune.Value;
    }

    private PatternException Invalid(string why) => new($"The regular expression is invalid at character {_at}: {why}.");
}
