using System.Globalization;
using System.Numerics;

namespace ActorBroker.Schemas.Avro;

/// <summary>Converts between JSON numbers and Avro decimals, which are unscaled big-endian two's-complement integers.</summary>
internal static class DecimalText
{
    public static string Format(ReadOnlySpan<byte> bytes, int scale)
    {
        var unscaled = new BigInteger(bytes, isBigEndian: true);
        var sign = unscaled.Sign < 0 ? "-" : "";
        var digits = BigInteger.Abs(unscaled).ToString(CultureInfo.InvariantCulture).PadLeft(scale + 1, '0');
        return scale == 0 ? sign + digits : $"{sign}{digits[..^scale]}.{digits[^scale..]}";
    }

    /// <param name="number">A valid JSON number.</param>
    /// <param name="sizeBytes">The size of a fixed type, or 0 for the shortest encoding.</param>
    /// <returns>Null if the type can't represent the number exactly.</returns>
    public static byte[]? Parse(string number, LogicalType type, int sizeBytes)
    {
        var (allDigits, exponent) = Split(number.TrimStart('-'));
        var digits = allDigits.TrimEnd('0');
        if (digits.Length == 0) return new byte[Math.Max(sizeBytes, 1)];
        var zeros = exponent + (allDigits.Length - digits.Length) + type.Scale;
        if (zeros < 0 || digits.Length + zeros > type.Precision) return null;
        var magnitude = BigInteger.Parse(digits, CultureInfo.InvariantCulture) * BigInteger.Pow(10, (int)zeros);
        var isNegative = number[0] == '-';
        var bytes = (isNegative ? -magnitude : magnitude).ToByteArray(isBigEndian: true);
        var signExtension = Enumerable.Repeat(isNegative ? byte.MaxValue : byte.MinValue, Math.Max(0, sizeBytes - bytes.Length));
        return [.. signExtension, .. bytes];
    }

    /// <summary>Splits an unsigned number into an integer without leading zeros, and the power of ten to multiply it by.</summary>
    public static (string Digits, long Exponent) Split(string number)
    {
        var parts = number.Split('e', 'E');
        var declared = parts.Length == 1 ? 0 : double.Parse(parts[1], CultureInfo.InvariantCulture);
        var point = parts[0].IndexOf('.');
        var fractionDigits = point < 0 ? 0 : parts[0].Length - point - 1;
        return (parts[0].Replace(".", "").TrimStart('0'), (long)Math.Clamp(declared, int.MinValue, int.MaxValue) - fractionDigits);
    }
}
