using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>The exact value of a JSON number: Sign * Digits * 10^Exponent. No operation expands the exponent, so 1e999999999 costs no more
/// than 1.</summary>
/// <param name="Digits">Without leading or trailing zeros, so equal numbers have equal fields. Empty for zero.</param>
internal readonly record struct JsonNumber(int Sign, string Digits, long Exponent)
{
    public static readonly JsonNumber One = new(1, "1", 0);

    public bool IsInteger => Exponent >= 0;

    // The position of the first digit relative to the decimal point.
    private long Magnitude => Digits.Length + Exponent;

    public static JsonNumber Of(JsonElement number)
    {
        var text = number.GetRawText().AsSpan();
        var sign = text[0] == '-' ? -1 : 1;
        var exponent = 0L;
        if (text.IndexOfAny('e', 'E') is >= 0 and var marker)
        {
            exponent = long.Parse(text[(marker + 1)..], CultureInfo.InvariantCulture);
            text = text[..marker];
        }
        if (text.IndexOf('.') is >= 0 and var point)
        {
            exponent -= text.Length - point - 1;
            text = string.Concat(text[..point], text[(point + 1)..]);
        }
        text = text.TrimStart("-0");
        var digits = text.TrimEnd('0');
        return digits.IsEmpty ? new(0, "", 0) : new(sign, digits.ToString(), exponent + text.Length - digits.Length);
    }

    public int CompareTo(JsonNumber other)
    {
        if (Sign != other.Sign) return Sign.CompareTo(other.Sign);
        if (Magnitude != other.Magnitude) return Sign * Magnitude.CompareTo(other.Magnitude);
        return Sign * Math.Sign(string.CompareOrdinal(Digits, other.Digits));
    }

    public bool IsMultipleOf(JsonNumber divisor)
    {
        if (Sign == 0) return true;
        if (Exponent < divisor.Exponent) return false;

        // Powers of ten only contribute the factors 2 and 5, and a divisor has fewer than four of each per digit.
        var shift = (int)Math.Min(Exponent - divisor.Exponent, 4 * divisor.Digits.Length);
        var dividend = BigInteger.Parse(Digits, CultureInfo.InvariantCulture) * BigInteger.Pow(10, shift);
        return (dividend % BigInteger.Parse(divisor.Digits, CultureInfo.InvariantCulture)).IsZero;
    }

    public override string ToString()
    {
        if (Sign == 0) return "0";
        var sign = Sign < 0 ? "-" : "";
        if (Math.Abs(Exponent) > 20) return string.Create(CultureInfo.InvariantCulture, $"{sign}{Digits}e{Exponent}");
        if (IsInteger) return sign + Digits + new string('0', (int)Exponent);
        var decimals = (int)-Exponent;
        var padded = Digits.PadLeft(decimals + 1, '0');
        return sign + padded.Insert(padded.Length - decimals, ".");
    }
}
