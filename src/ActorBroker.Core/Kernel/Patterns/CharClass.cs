using System.Globalization;
using System.Text;

namespace ActorBroker.Core.Patterns;

/// <summary>The characters that one step of a <see cref="Pattern"/> accepts: those of any part, or all others if the class is
/// negated.</summary>
internal sealed record CharClass(IReadOnlyList<CharClass.Part> Parts, bool IsNegated, bool IgnoresCase)
{
    /// <summary>Unicode's names of the values of <see cref="UnicodeCategory"/>, in their order.</summary>
    private static readonly string[] Categories =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So".Split(' ');

    /// <summary>A range or a named set of code points.</summary>
    public readonly record struct Part(Func<int, bool> Has, bool IsNegated = false)
    {
        public static Part Range(int first, int last) => new(c => c >= first && c <= last);
    }

    public bool Contains(int c)
    {
        var (lower, upper) = IgnoresCase ? (Rune.ToLowerInvariant(new(c)).Value, Rune.ToUpperInvariant(new(c)).Value) : (c, c);
        for (var i = 0; i < Parts.Count; i++)
        {
            var (has, isNegated) = Parts[i];
            if ((has(c) || (IgnoresCase && (has(lower) || has(upper)))) != isNegated) return !IsNegated;
        }
        return IsNegated;
    }

    public static bool IsWord(int c) => c is (>= '0' and <= '9') or (>= 'A' and <= 'Z') or (>= 'a' and <= 'z') or '_';

    /// <summary>Returns the set of <c>\d</c>, <c>\s</c> or <c>\w</c>, its negation for the capital letter, or null for any other
    /// letter.</summary>
    public static Part? OfPerl(char letter) => letter switch
    {
        'd' or 'D' => new Part(Posix("digit")!, letter == 'D'),
        's' or 'S' => new Part(static c => c is '\t' or '\n' or '\f' or '\r' or ' ', letter == 'S'),
        'w' or 'W' => new Part(IsWord, letter == 'W'),
        _ => null,
    };

    /// <summary>Returns the set of <c>[:name:]</c>, or null.</summary>
    public static Func<int, bool>? Posix(string name) => name switch
    {
        "alnum" => static c => IsWord(c) && c != '_',
        "alpha" => static c => c is (>= 'A' and <= 'Z') or (>= 'a' and <= 'z'),
        "ascii" => static c => c <= 0x7F,
        "blank" => static c => c is '\t' or ' ',
        "cntrl" => static c => c is < ' ' or 0x7F,
        "digit" => static c => c is >= '0' and <= '9',
        "graph" => static c => c is >= '!' and <= '~',
        "lower" => static c => c is >= 'a' and <= 'z',
        "print" => static c => c is >= ' ' and <= '~',
        "punct" => static c => c is >= '!' and <= '~' && (c == '_' || !IsWord(c)),
        "space" => static c => c is (>= '\t' and <= '\r') or ' ',
        "upper" => static c => c is >= 'A' and <= 'Z',
        "word" => IsWord,
        "xdigit" => static c => c is (>= '0' and <= '9') or (>= 'A' and <= 'F') or (>= 'a' and <= 'f'),
        _ => null,
    };

    /// <summary>Returns the set of <c>\p{name}</c>, or null. .NET has no tables of scripts such as Greek, so these are refused.</summary>
    public static Func<int, bool>? Unicode(string name)
    {
        if (name == "Any") return static _ => true;
        var bits = 0;
        for (var i = 0; i < Categories.Length; i++)
            if (name.Length > 0 && Categories[i].StartsWith(name, StringComparison.Ordinal)) bits |= 1 << i;
        return bits == 0 ? null : c => (bits & (1 << (int)CharUnicodeInfo.GetUnicodeCategory(c))) != 0;
    }
}
