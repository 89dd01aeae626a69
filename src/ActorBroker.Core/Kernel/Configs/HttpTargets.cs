using System.Text;

namespace ActorBroker.Core.Configs;

/// <summary>The syntax of the URLs and origins to which the broker may send HTTP requests.</summary>
internal static class HttpTargets
{
    /// <returns>Null if the text is not an HTTP or HTTPS URL, or contains credentials.</returns>
    public static Uri? UrlOf(string text) =>
        Ascii.IsValid(text) && Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
            ? url
            : null;

    /// <summary>An origin has no path, because the operator would take it for a restriction.</summary>
    public static bool IsOrigin(string text) => UrlOf(text.Trim()) is { PathAndQuery: "/", Fragment: "" };

    /// <summary>True for <c>ORIGIN=VALUE</c> with a value that fits into a header.</summary>
    public static bool IsAuthorization(string entry) =>
        entry.Split('=', 2) is [var origin, [_, ..] value] && IsOrigin(origin) && !value.AsSpan().ContainsAnyExceptInRange(' ', '~');

    /// <summary>Returns scheme, host and port. Messages show only these, because a path or a query may contain a token.</summary>
    public static string OriginOf(Uri url) => url.GetLeftPart(UriPartial.Authority);

    public static bool HasOrigin(Uri url, string origin) => UrlOf(origin.Trim()) is { } allowed && OriginOf(allowed) == OriginOf(url);

    /// <param name="entries">A list of <c>ORIGIN=VALUE</c>, or null.</param>
    /// <returns>The value for the origin of the URL, or null if there is none.</returns>
    public static string? AuthorizationFor(Uri url, string? entries) => ConfigRule.Elements(entries ?? "")
        .Select(entry => entry.Split('=', 2)).FirstOrDefault(entry => HasOrigin(url, entry[0]))?[1].Trim();
}
