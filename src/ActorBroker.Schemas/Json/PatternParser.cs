using System.Globalization;
using System.Text;

namespace ActorBroker.Schemas.Json;

/// <summary>The syntax tree of a regular expression.</summary>
internal abstract record PatternTerm
{
    public sealed record Character(CharacterSet Set) : PatternTerm;
    public sealed record Assertion(PatternOperation Operation) : PatternTerm;
    public sealed record Lookahead(PatternTerm Body, bool IsNegated) : PatternTerm;
    public sealed record Sequence(List<PatternTerm> Terms) : PatternTerm;
    public sealed record Alternation(List<PatternTerm> Alternatives) : PatternTerm;
    public sealed record Repetition(PatternTerm Body, CountRange Count) : PatternTerm;
}

/// <summary>Parses the ECMA-262 regular expressions that JSON Schema prescribes, except for backreferences and lookbehind.</summary>
internal sealed class PatternParser(string source)
{
    private int _position;

    // The number of open groups.
    private int _depth;

    private ReadOnlySpan<char> Rest => source.AsSpan(_position);

    /// <exception cref="FormatException">The pattern is malformed or unsupported. The message is a clause that says why.</exception>
    public static PatternTerm Parse(string source)
    {
        var parser = new PatternParser(source);
        var term = parser.ReadAlternation();
        return parser.Rest.IsEmpty ? term : throw new FormatException("it has an unmatched ')'");
    }

    private PatternTerm.Alternation ReadAlternation()
    {
        var alternatives = new List<PatternTerm>();
        do
        {
            var terms = new List<PatternTerm>();
            while (Rest is [not ('|' or ')'), ..]) terms.Add(ReadTerm());
            alternatives.Add(new PatternTerm.Sequence(terms));
        }
        while (Skip("|"));
        return new(alternatives);
    }

    private PatternTerm ReadTerm()
    {
        if (Skip("^")) return new PatternTerm.Assertion(PatternOperation.Start);
        if (Skip("$")) return new PatternTerm.Assertion(PatternOperation.End);
        if (Skip(@"\b")) return new PatternTerm.Assertion(PatternOperation.WordBoundary);
        if (Skip(@"\B")) return new PatternTerm.Assertion(PatternOperation.NoWordBoundary);
        if (ReadQuantifier() is not null) throw new FormatException("a quantifier has nothing to repeat");
        var atom = ReadAtom();
        if (ReadQuantifier() is not { } count) return atom;

        // A lazy quantifier changes which text matches, but not whether there is a match.
        Skip("?");
        return new PatternTerm.Repetition(atom, count);
    }

    private PatternTerm ReadAtom()
    {
        if (Skip("(?=")) return new PatternTerm.Lookahead(ReadGroup(), IsNegated: false);
        if (Skip("(?!")) return new PatternTerm.Lookahead(ReadGroup(), IsNegated: true);
        if (Skip("(?<=") || Skip("(?<!")) throw new FormatException("lookbehind is not supported");
        if (Skip("(?<"))
        {
            ReadUntil('>');
            return ReadGroup();
        }
        if (Skip("(?:")) return ReadGroup();
        if (Skip("(?")) throw new FormatException("inline options and atomic groups are not supported");
        if (Skip("(")) return ReadGroup();
        if (Skip("[")) return new PatternTerm.Character(ReadClass());
        return new PatternTerm.Character(Skip(".") ? CharacterSet.Dot : ReadCharacter());
    }

    private PatternTerm.Alternation ReadGroup()
    {
        _depth++;
        if (_depth > JsonLimits.MaxPatternDepth)
            throw new FormatException($"groups are nested more than {JsonLimits.MaxPatternDepth} deep");
        var body = ReadAlternation();
        _depth--;
        return Skip(")") ? body : throw new FormatException("a ')' is missing");
    }

    private CountRange? ReadQuantifier()
    {
        if (Skip("*")) return CountRange.Any;
        if (Skip("+")) return new(1, int.MaxValue);
        if (Skip("?")) return new(0, 1);
        var start = _position;
        if (Skip("{") && ReadCount() is { } min)
        {
            var max = Skip(",") ? ReadCount() ?? int.MaxValue : min;
            if (Skip("}")) return min <= max ? new(min, max) : throw new FormatException("a quantifier's minimum exceeds its maximum");
        }

        // A brace that doesn't begin a quantifier is a literal.
        _position = start;
        return null;
    }

    private int? ReadCount()
    {
        var start = _position;
        while (Rest is [>= '0' and <= '9', ..]) _position++;
        if (_position == start) return null;
        return int.TryParse(source.AsSpan(start.._position), CultureInfo.InvariantCulture, out var count) ? count : int.MaxValue;
    }

    private CharacterSet ReadClass()
    {
        var isNegated = Skip("^");
        var members = new List<CharacterSet>();
        while (!Skip("]"))
        {
            var member = ReadCharacter();
            if (Rest is not ['-', not ']', ..])
            {
                members.Add(member);
                continue;
            }
            _position++;
            var end = ReadCharacter();
            if (member.OnlyMember is not { } first || end.OnlyMember is not { } last) members.AddRange(member, CharacterSet.Of('-'), end);
            else if (first <= last) members.Add(new([(first, last)]));
            else throw new FormatException("a character range is in reverse order");
        }
        return CharacterSet.Union(members, isNegated);
    }

    private CharacterSet ReadCharacter()
    {
        if (!Skip(@"\")) return CharacterSet.Of(ReadCodePoint());
        var escape = ReadCodePoint();
        return escape switch
        {
            'd' => CharacterSet.Digit,
            'D' => CharacterSet.Digit.Complement(),
            'w' => CharacterSet.Word,
            'W' => CharacterSet.Word.Complement(),
            's' => CharacterSet.Space,
            'S' => CharacterSet.Space.Complement(),
            'p' or 'P' when Skip("{") => ReadCategory(isNegated: escape == 'P'),
            _ => CharacterSet.Of(ReadEscapedCodePoint(escape)),
        };
    }

    private CharacterSet ReadCategory(bool isNegated)
    {
        var name = ReadUntil('}');
        return CharacterSet.Category(name, isNegated)
            ?? throw new FormatException($"the Unicode property '{Excerpt.Of(name)}' is not supported");
    }

    private int ReadEscapedCodePoint(int escape) => escape switch
    {
        'b' => '\b',
        'f' => '\f',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\v',
        '0' when Rest is not [>= '0' and <= '9', ..] => 0,
        'c' when Rest is [var letter, ..] && char.IsAsciiLetter(letter) => ReadCodePoint() % 32,
        'x' => ReadHex(2),
        'u' => Skip("{") ? ParseHex(ReadUntil('}')) : ReadUtf16Escape(),
        'k' or (>= '1' and <= '9') => throw new FormatException("backreferences are not supported"),
        < 128 when char.IsAsciiLetterOrDigit((char)escape) => throw new FormatException($@"the escape '\{(char)escape}' is not supported"),
        _ => escape,
    };

    private int ReadUtf16Escape()
    {
        var unit = (char)ReadHex(4);
        var end = _position;
        if (char.IsHighSurrogate(unit) && Rest is ['\\', 'u', not '{', ..])
        {
            _position += 2;
            var low = (char)ReadHex(4);
            if (char.IsLowSurrogate(low)) return char.ConvertToUtf32(unit, low);
        }
        _position = end;
        return unit;
    }

    private int ReadHex(int length)
    {
        if (Rest.Length < length) throw new FormatException("it ends unexpectedly");
        var value = ParseHex(Rest[..length]);
        _position += length;
        return value;
    }

    private static int ParseHex(ReadOnlySpan<char> digits) =>
        int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value) && value is >= 0 and <= 0x10FFFF
            ? value
            : throw new FormatException("it has an invalid hexadecimal escape");

    private int ReadCodePoint()
    {
        if (Rest.IsEmpty) throw new FormatException("it ends unexpectedly");
        var rune = Rune.GetRuneAt(source, _position);
        _position += rune.Utf16SequenceLength;
        return rune.Value;
    }

    private string ReadUntil(char terminator)
    {
        var length = Rest.IndexOf(terminator);
        if (length < 0) throw new FormatException($"a '{terminator}' is missing");
        var text = Rest[..length].ToString();
        _position += length + 1;
        return text;
    }

    private bool Skip(string text)
    {
        if (!Rest.StartsWith(text)) return false;
        _position += text.Length;
        return true;
    }
}
