using System.Text;

namespace ActorBroker.Security;

/// <summary>HTTP Basic authentication (RFC 7617).</summary>
internal static class BasicCredentials
{
    public const string Challenge = "Basic realm=\"ActorBroker\", charset=\"UTF-8\"";

    private const string Scheme = "Basic ";

    /// <returns>Null if the Authorization header is malformed or has another scheme.</returns>
    public static (string User, string Password)? Parse(string header)
    {
        if (!header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)) return null;
        var bytes = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[Scheme.Length..].Trim(), bytes, out var length)) return null;
        var text = Encoding.UTF8.GetString(bytes.AsSpan(0, length));
        return text.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon ? (text[..colon], text[(colon + 1)..]) : null;
    }
}
