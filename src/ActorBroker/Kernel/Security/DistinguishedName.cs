using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ActorBroker.Security;

/// <summary>The subject of a certificate as Kafka's ACLs and mapping rules have it: <c>CN=alice,OU=sales,C=DE</c> (RFC 2253).</summary>
internal static class DistinguishedName
{
    private static readonly Dictionary<string, string> Types = new()
    {
        ["2.5.4.3"] = "CN",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.9"] = "STREET",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.25"] = "DC",
        ["0.9.2342.19200300.100.1.1"] = "UID",
    };

    public static string Of(X500DistinguishedName name) =>
        string.Join(',', name.EnumerateRelativeDistinguishedNames(reversed: true).Select(Part));

    /// <summary>A part is SET { SEQUENCE { type, value }, ... }. .NET reads only parts with one element.</summary>
    private static string Part(X500RelativeDistinguishedName part)
    {
        var set = new AsnReader(part.RawData, AsnEncodingRules.DER).ReadSetOf(skipSortOrderValidation: true);
        var elements = new List<string>();
        while (set.HasData) elements.Add(Element(set.ReadSequence()));
        return string.Join('+', elements);
    }

    private static string Element(AsnReader element)
    {
        var type = element.ReadObjectIdentifier();
        // Other types have their number, and the bytes of their value.
        return Types.TryGetValue(type, out var known) && TextOf(element) is { } text
            ? $"{known}={Escape(text)}"
            : $"{type}=#{Convert.ToHexStringLower(element.PeekEncodedValue().Span)}";
    }

    /// <returns>Null if the value is not text. It has not been read then.</returns>
    private static string? TextOf(AsnReader value) => value.PeekTag() is { TagClass: TagClass.Universal } tag
        ? (UniversalTagNumber)tag.TagValue switch
        {
            // Some issuers write characters such as _ and *, which these types do not have.
            UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String => Encoding.Latin1.GetString(value.PeekContentBytes().Span),
            var kind and (UniversalTagNumber.UTF8String or UniversalTagNumber.T61String or UniversalTagNumber.BMPString) =>
                value.ReadCharacterString(kind),
            _ => null,
        }
        : null;

    /// <summary>Escapes as Java does, which escapes more characters than the RFC demands.</summary>
    private static string Escape(string value)
    {
        var first = value.Length - value.AsSpan().TrimStart(' ').Length;
        var end = value.AsSpan().TrimEnd(' ').Length;
        var escaped = new StringBuilder();
        for (var i = 0; i < value.Length; i++)
        {
            if (i < first || i >= end || value[i] is ',' or '+' or '"' or '\\' or '<' or '>' or ';' or '=' or '#') escaped.Append('\\');
            if (value[i] == '\0') escaped.Append("\\00");
            else escaped.Append(value[i]);
        }
        return escaped.ToString();
    }
}
