using System.Globalization;

namespace ActorBroker.Core.Configs;

/// <summary>The syntax of a list of allowed hosts: <c>HOST</c>, <c>*.DOMAIN</c> or <c>*</c>, each with an optional <c>:PORT</c>. An IPv6
/// address is written in brackets.</summary>
internal static class HostPatterns
{
    public static bool IsValid(string pattern) => Parse(pattern) is not null;

    /// <summary>Compares names as they are written, without resolving them.</summary>
    public static bool Allow(IEnumerable<string> patterns, string host, int port) =>
        patterns.Any(pattern => Parse(pattern) is var (name, only) && (only is null || only == port) && Matches(name, host));

    private static bool Matches(string name, string host) => name switch
    {
        "*" => true,
        ['*', .. var suffix] => host.EndsWith(suffix, StringComparison.OrdinalIgnoreCase),
        _ => name.Equals(host, StringComparison.OrdinalIgnoreCase),
    };

    private static (string Host, int? Port)? Parse(string pattern)
    {
        var host = pattern.Trim();
        int? port = null;
        var colon = host.LastIndexOf(':');
        if (colon > host.LastIndexOf(']'))
        {
            if (!ushort.TryParse(host.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return null;
            port = number;
            host = host[..colon];
        }
        if (host is ['[', .. var address, ']']) return Uri.CheckHostName(address) is UriHostNameType.IPv6 ? (address, port) : null;
        var isValid = host switch
        {
            "*" => true,
            ['*', '.', .. var domain] => Uri.CheckHostName(domain) is UriHostNameType.Dns,
            _ => Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4,
        };
        return isValid ? (host, port) : null;
    }
}
