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
}
