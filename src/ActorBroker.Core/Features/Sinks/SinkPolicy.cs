using System.Text;
using ActorBroker.Core.Configs;

namespace ActorBroker.Core.Sinks;

/// <summary>Decides where sinks may send records, by configs that only the operator can set. By default no target is allowed.</summary>
internal static class SinkPolicy
{
    /// <returns>Why the operator does not allow the sink's target, or null if the target is allowed.</returns>
    public static string? ProblemWith(Sink sink, BrokerSettings settings)
    {
        if (sink.Url is not { } url)
            return BrokerConfigs.SinksFilesDir.Of(settings) is { Length: > 0 }
                ? null
                : $"the broker's configuration has no {BrokerConfigs.SinksFilesDir}";
        return Array.Exists(BrokerConfigs.SinksHttpAllowedOrigins.Of(settings), origin => Has(url, origin))
            ? null
            : $"{OriginOf(url)} is not in {BrokerConfigs.SinksHttpAllowedOrigins} of the broker's configuration";
    }

    /// <summary>Returns the value of the header Authorization, or null if the operator has set none. The secret belongs to the origin and
    /// not to a sink, so it is not in the metadata, and a changed URL can't send it to another server.</summary>
    public static string? AuthorizationFor(Uri url, BrokerSettings settings) =>
        ConfigRule.Elements(BrokerConfigs.SinksHttpAuthorization.Of(settings) ?? "").Select(entry => entry.Split('=', 2))
            .FirstOrDefault(entry => Has(url, entry[0]))?[1].Trim();

    /// <summary>Returns scheme, host and port. Messages show only these, because a path or a query may contain a token.</summary>
    public static string OriginOf(Uri url) => url.GetLeftPart(UriPartial.Authority);

    /// <returns>Null if the text is no URL for a sink.</returns>
    public static Uri? UrlOf(string text) =>
        Ascii.IsValid(text) && Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
            ? url
            : null;

    /// <summary>An origin has no path, because the operator would take it for a restriction.</summary>
    public static bool IsOrigin(string text) => UrlOf(text.Trim()) is { PathAndQuery: "/", Fragment: "" };

    /// <summary>True for <c>ORIGIN=VALUE</c> with a value that fits into a header.</summary>
    public static bool IsAuthorization(string entry) =>
        entry.Split('=', 2) is [var origin, [_, ..] value] && IsOrigin(origin) && !value.AsSpan().ContainsAnyExceptInRange(' ', '~');

    private static bool Has(Uri url, string origin) => UrlOf(origin.Trim()) is { } allowed && OriginOf(allowed) == OriginOf(url);
}
