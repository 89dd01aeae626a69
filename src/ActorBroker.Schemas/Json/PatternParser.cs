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

    /// <summary>A repetition of one character that is counted rather than expanded. The range is finite and excludes 0.</summary>
    public sealed record Counter(CharacterSet Set, CountRange Count) : PatternTerm;
}

/// <summary>Parses the ECMA-262 regular expressions that JSON Schema prescribes, except for backreferences and lookbehind. It also
/// accepts the most common Java extensions, because Confluent's registry uses Java's engine.</summary>
internal sealed class PatternParser(string source)
{
    private const string IgnoreCaseFlag = "(?i)";
    private const int MaxExpandedCount = 16;

    // Java's \Z.
    private static readonly PatternTerm EndBeforeLineBreak = Parse(@"(?=(?:\r\n|[\n\r\u0085\u2028\u2029])?$)");

    // As in Java, the flag applies only to ASCII letters.
    private readonly bool _ignoresCase = source.StartsWith(IgnoreCaseFlag, StringComparison.Ordinal);

    private int _position;

    // The number of open groups.
    private int _depth;

    private ReadOnlySpan<char> Rest => source.AsSpan(_position);

    /// <exception cref="FormatException">The pattern is malformed. The message is a clause that says why.</exception>
    /// <exception cref="NotSupportedException">The pattern uses an unsupported feature. The message is such a clause too.</exception>
    public static PatternTerm Parse(string source)
    {
        var parser = new PatternParser(source);
        parser.Skip(IgnoreCaseFlag);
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
        if (Skip("^") || Skip(@"\A")) return new PatternTerm.Assertion(PatternOperation.Start);
        if (Skip(@"\Z")) return EndBeforeLineBreak;
        if (Skip("$") || Skip(@"\z")) return new PatternTerm.Assertion(PatternOperation.End);
        if (Skip(@"\b")) return new PatternTerm.Assertion(PatternOperation.WordBoundary);
        if (Skip(@"\B")) return new PatternTerm.Assertion(PatternOperation.NoWordBoundary);
        if (ReadQuantifier() is not null) throw new FormatException("a quantifier has nothing to repeat");
        var atom = ReadAtom();
        if (ReadQuantifier() is not { } count) return atom;
        if (Skip("+")) throw new NotSupportedException("possessive quantifiers are not supported");

        // A lazy quantifier changes which text matches, but not whether there is a match.
        Skip("?");
        return Repeat(atom, count);
    }

    private static PatternTerm Repeat(PatternTerm atom, CountRange count)
    {
        if (atom is not PatternTerm.Character(var set)) return new PatternTerm.Repetition(atom, count);
        return count switch
        {
            ( > MaxExpandedCount and var min, int.MaxValue) =>
                new PatternTerm.Sequence([new PatternTerm.Counter(set, new(min, min)), new PatternTerm.Repetition(atom, CountRange.Any)]),
            (_, <= MaxExpandedCount or int.MaxValue) => new PatternTerm.Repetition(atom, count),
            (0, var max) => new PatternTerm.Repetition(new PatternTerm.Counter(set, new(1, max)), new(0, 1)),
            _ => new PatternTerm.Counter(set, count),
        };
    }

    private PatternTerm ReadAtom()
    {
        if (Skip("(?=")) return new PatternTerm.Lookahead(ReadGroup(), IsNegated: false);
        if (Skip("(?!")) return new PatternTerm.Lookahead(ReadGroup(), IsNegated: true);
        if (Skip("(?<=") || Skip("(?<!")) throw new NotSupportedException("lookbehind is not supported");
        if (Skip("(?<") || Skip("(?P<"))
        {
            ReadUntil('>');
            return ReadGroup();
        }
        if (Skip("(?:")) return ReadGroup();
        if (Skip("(?")) throw new NotSupportedException("inline options and atomic groups are not supported");
        if (Skip("(")) return ReadGroup();
        if (Skip("[")) return new PatternTerm.Character(ReadClass());
        return new PatternTerm.Character(Skip(".") ? CharacterSet.Dot : FoldCase(ReadCharacter()));
    }

    private CharacterSet FoldCase(CharacterSet set) => _ignoresCase ? set.WithBothCases() : set;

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
        return CharacterSet.Union(members.ConvertAll(FoldCase), isNegated);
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
        if (_ignoresCase && name is "Lu" or "Ll" or "Lt" or "Lower" or "Upper")
            throw new NotSupportedException($"the property '{name}' is not supported with '{IgnoreCaseFlag}'");
        return CharacterSet.Posix(name, isNegated) ?? CharacterSet.Category(name, isNegated)
            ?? throw new NotSupportedException($"the Unicode property '{Excerpt.Of(name)}' is not supported");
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
        'x' => Skip("{") ? ParseHex(ReadUntil('}')) : ReadHex(2),
        'u' => Skip("{") ? ParseHex(ReadUntil('}')) : ReadUtf16Escape(),
        'k' or (>= '1' and <= '9') => throw new NotSupportedException("backreferences are not supported"),
        < 128 when char.IsAsciiLetterOrDigit((char)escape) =>
            throw new NotSupportedException($@"the escape '\{(char)escape}' is not supported"),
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
