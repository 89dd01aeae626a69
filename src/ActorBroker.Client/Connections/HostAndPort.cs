using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace ActorBroker.Client.Connections;

/// <summary>The address of a broker. Its text is HOST:PORT, with an IPv6 address in brackets.</summary>
internal readonly record struct HostAndPort(string Host, int Port)
{
    public const int DefaultPort = 9092;

    /// <summary>Parses an address. A port without a host means 127.0.0.1.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out HostAndPort address, int defaultPort = DefaultPort)
    {
        address = default;
        text = text?.Trim();
        if (string.IsNullOrEmpty(text)) return false;
        // A scheme is accepted because advertised.listeners and the broker's ready message contain one.
        var schemeEnd = text.IndexOf("://", StringComparison.Ordinal);
        if (schemeEnd >= 0) text = text[(schemeEnd + 3)..];
        if (text.All(char.IsAsciiDigit)) text = $"127.0.0.1:{text}";
        var bracket = text.LastIndexOf(']');
        var colon = text.LastIndexOf(':');
        var port = defaultPort;
        var host = text;
        if (colon > bracket)
        {
            if (!int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port) || port > 65535)
                return false;
            host = text[..colon];
        }
        host = host.Trim('[', ']');
        if (host.Length == 0 || host.Any(c => char.IsWhiteSpace(c) || c is ',' or '/')) return false;
        address = new(host, port);
        return true;
    }

    /// <summary>Parses addresses that are separated by commas.</summary>
    public static bool TryParseList(string? text, out IReadOnlyList<HostAndPort> addresses, int defaultPort = DefaultPort)
    {
        var list = new List<HostAndPort>();
        addresses = list;
        foreach (var part in (text ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (!TryParse(part, out var address, defaultPort)) return false;
            list.Add(address);
        }
        return list.Count > 0;
    }

    public override string ToString() => Host.Contains(':', StringComparison.Ordinal)
        ? string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}")
        : string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");
}
