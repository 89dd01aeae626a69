using System.Globalization;

namespace ActorBroker.Schemas.Json;

/// <summary>The code points that one position of a pattern matches.</summary>
internal sealed class CharacterSet
{
    private const int LastCodePoint = 0x10FFFF;

    public static readonly CharacterSet Digit = new([('0', '9')]);
    public static readonly CharacterSet Word = new([('0', '9'), ('A', 'Z'), ('_', '_'), ('a', 'z')]);
    public static readonly CharacterSet Dot = new([('\n', '\n'), ('\r', '\r'), (0x2028, 0x2029)], isNegated: true);

    public static readonly CharacterSet Space = new(
    [
        ('\t', '\r'), (' ', ' '), (0xA0, 0xA0), (0x1680, 0x1680), (0x2000, 0x200A), (0x2028, 0x2029), (0x202F, 0x202F), (0x205F, 0x205F),
        (0x3000, 0x3000), (0xFEFF, 0xFEFF),
    ]);

    // In the order of UnicodeCategory.
    private static readonly string[] CategoryNames =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    // Shared, because most of a pattern is literal text.
    private static readonly CharacterSet[] Ascii = [.. Enumerable.Range(0, 128).Select(unit => new CharacterSet([(unit, unit)]))];

    // Sorted and disjoint.
    private readonly List<(int First, int Last)> _ranges = [];

    // One bit for each UnicodeCategory in the set.
    private readonly int _categories;
    private readonly bool _isNegated;

    public CharacterSet(IEnumerable<(int First, int Last)> ranges, int categories = 0, bool isNegated = false)
    {
        _categories = categories;
        _isNegated = isNegated;
        foreach (var (first, last) in ranges.Order())
        {
            if (_ranges.Count == 0 || first > _ranges[^1].Last) _ranges.Add((first, last));
            else _ranges[^1] = (_ranges[^1].First, Math.Max(last, _ranges[^1].Last));
        }
    }

    /// <summary>The only member of the set, if there is exactly one.</summary>
    public int? OnlyMember => _ranges is [var (first, last)] && first == last && _categories == 0 && !_isNegated ? first : null;

    public static CharacterSet Of(int codePoint) => codePoint < Ascii.Length ? Ascii[codePoint] : new([(codePoint, codePoint)]);

    /// <summary>Returns a POSIX class, which contains only ASCII as in Java, or null if the name is unknown.</summary>
    public static CharacterSet? Posix(string name, bool isNegated)
    {
        CharacterSet? set = name switch
        {
            "Lower" => new([('a', 'z')]),
            "Upper" => new([('A', 'Z')]),
            "Alpha" => new([('A', 'Z'), ('a', 'z')]),
            "Digit" => Digit,
            "Alnum" => new([('0', '9'), ('A', 'Z'), ('a', 'z')]),
            "XDigit" => new([('0', '9'), ('A', 'F'), ('a', 'f')]),
            "Punct" => new([('!', '/'), (':', '@'), ('[', '`'), ('{', '~')]),
            "Graph" => new([('!', '~')]),
            "Print" => new([(' ', '~')]),
            "Blank" => new([('\t', '\t'), (' ', ' ')]),
            "Space" => new([('\t', '\r'), (' ', ' ')]),
            "Cntrl" => new([(0, 0x1F), (0x7F, 0x7F)]),
            "ASCII" => new([(0, 0x7F)]),
            _ => null,
        };
        return isNegated ? set?.Complement() : set;
    }

    /// <summary>Returns a Unicode general category, such as L or Lu, or null if the name is unknown.</summary>
    public static CharacterSet? Category(string name, bool isNegated)
    {
        var prefix = name switch
        {
            "Letter" => "L",
            "Mark" => "M",
            "Number" => "N",
            "Punctuation" => "P",
            "Symbol" => "S",
            "Separator" => "Z",
            "digit" => "Nd",
            _ => name,
        };
        var members = CategoryNames.Index().Where(category => category.Item.StartsWith(prefix, StringComparison.Ordinal));
        var categories = members.Sum(category => 1 << category.Index);
        return categories == 0 || prefix == "" ? null : new([], isNegated ? ~categories : categories);
    }

    /// <param name="members">Sets that were not themselves created with <c>isNegated</c>.</param>
    public static CharacterSet Union(List<CharacterSet> members, bool isNegated) =>
        new(members.SelectMany(member => member._ranges), members.Aggregate(0, (all, member) => all | member._categories), isNegated);

    /// <summary>Returns the gaps between the ranges of a set that consists only of ranges.</summary>
    public CharacterSet Complement()
    {
        var firsts = _ranges.Select(range => range.Last + 1).Prepend(0);
        var lasts = _ranges.Select(range => range.First - 1).Append(LastCodePoint);
        return new(firsts.Zip(lasts));
    }

    /// <summary>Adds the other case of each ASCII letter in the ranges.</summary>
    public CharacterSet WithBothCases()
    {
        const int Distance = 'a' - 'A';
        var lower = _ranges.Select(range => (First: Math.Max(range.First, 'A') + Distance, Last: Math.Min(range.Last, 'Z') + Distance));
        var upper = _ranges.Select(range => (First: Math.Max(range.First, 'a') - Distance, Last: Math.Min(range.Last, 'z') - Distance));
        return new(_ranges.Concat(lower.Concat(upper).Where(range => range.First <= range.Last)), _categories, _isNegated);
    }

    public bool Contains(int codePoint) => (IsInRanges(codePoint) || IsInCategories(codePoint)) != _isNegated;

    private bool IsInCategories(int codePoint) =>
        _categories != 0 && (_categories & (1 << (int)CharUnicodeInfo.GetUnicodeCategory(codePoint))) != 0;

    private bool IsInRanges(int codePoint)
    {
        var low = 0;
        var high = _ranges.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var (first, last) = _ranges[middle];
            if (codePoint < first) high = middle - 1;
            else if (codePoint > last) low = middle + 1;
            else return true;
        }
        return false;
    }
}
