using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Net.Http.Headers;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Serves the page, scripts and styles of the dashboard. They are embedded in the executable, so it needs no internet.</summary>
internal static class DashboardFiles
{
    private const string Prefix = "dashboard/";

    /// <summary>Allows only this server's scripts, blocks text from becoming markup or script, and keeps other sites from framing the
    /// dashboard.</summary>
    private const string SecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; "
        + "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    private static readonly Lazy<Dictionary<string, Asset>> Assets = new(() => typeof(DashboardFiles).Assembly.GetManifestResourceNames()
        .Where(name => name.StartsWith(Prefix, StringComparison.Ordinal)).ToDictionary(name => name[Prefix.Length..], Load));

    public static void MapDashboardFiles(this IEndpointRouteBuilder app)
    {
        app.MapGet("/", (HttpContext context, ClusterObserver observer) =>
        {
            observer.Start(); // The state is then ready when the scripts ask for it.
            return Serve(context, "index.html");
        }).ExcludeFromDescription();
        app.MapGet("/assets/{name}", (string name, HttpContext context) => Serve(context, name)).ExcludeFromDescription();
    }

    private static IResult Serve(HttpContext context, string name)
    {
        if (!Assets.Value.TryGetValue(name, out var asset)) return Problems.Of(StatusCodes.Status404NotFound, "File not found.");
        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy = SecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers.CacheControl = "no-cache"; // The browser asks whether the file has changed.
        return TypedResults.Bytes(asset.Bytes, asset.Type, entityTag: asset.Tag);
    }

    private static Asset Load(string name)
    {
        using var resource = typeof(DashboardFiles).Assembly.GetManifestResourceStream(name)!;
        var bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        var type = Path.GetExtension(name) switch
        {
            ".html" => "text/html",
            ".css" => "text/css",
            ".js" => "text/javascript",
            _ => "text/plain",
        };
        return new(bytes, $"{type}; charset=utf-8", new($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, 8))}\""));
    }

    private sealed record Asset(byte[] Bytes, string Type, EntityTagHeaderValue Tag);
}
