using System.Buffers.Text;
using System.Text;

namespace ActorBroker.Protocol.Sasl;

/// <summary>The attributes of a message of SCRAM: <c>r=...,s=...,i=...</c> (RFC 5802, section 7).</summary>
internal readonly struct ScramMessage
{
    private readonly string[] _attributes;

    private ScramMessage(string[] attributes) => _attributes = attributes;

    public static ScramMessage Parse(ReadOnlySpan<byte> token) => new(Encoding.UTF8.GetString(token).Split(','));

    /// <summary>The value of the attribute at this place, or null if another attribute is there.</summary>
    public string? this[int place, char name] =>
        place < _attributes.Length && _attributes[place] is [var found, '=', ..] && found == name ? _attributes[place][2..] : null;

    /// <summary>Decodes a value in Base64, and returns null for any other text.</summary>
    public static byte[]? Bytes(string? text)
    {
        if (text is null || !Base64.IsValid(text)) return null;
        return Convert.FromBase64String(text);
    }

    /// <summary>Encodes the name of a user, which may have commas.</summary>
    public static string Escape(string user) =>
        user.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);

    public static string Unescape(string user) =>
        user.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);
}
