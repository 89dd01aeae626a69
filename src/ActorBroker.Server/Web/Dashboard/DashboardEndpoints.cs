using System.Globalization;
using System.Security.Cryptography;
using ActorBroker.Server.Commands;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>The files of the dashboard, and the data that they request.</summary>
internal static class DashboardEndpoints
{
    /// <summary>The path of the only requests that change the cluster's topics and groups.</summary>
    public const string Commands = "/api/dashboard/commands";

    /// <summary>The most dashboards and live views that may be open at the same time.</summary>
    private const int MaxStreams = 500;

    /// <summary>Only files of this server run, and no page of another site can contain the dashboard.</summary>
    private const string SecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; "
        + "form-action 'none'; frame-ancestors 'none'";

    private static int _streams;

    public static IServiceCollection AddDashboard(this IServiceCollection services) => services
        .AddScoped<ClusterObserver>().AddScoped<LivePages>().AddScoped<RecordPages>().AddScoped<CommandRunner>()
        .ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolverChain.Insert(0, PageJson.Default));

    public static void MapDashboard(this IEndpointRouteBuilder app)
    {
        foreach (var file in (ReadOnlySpan<string>)["index.html", "style.css", "app.js", "parts.js", "records.js", "changes.js"])
            app.MapFile(file);
        var api = app.MapGroup("/api/dashboard").ExcludeFromDescription();
        api.MapGet("/live/{page}", (string page, HttpContext context, LivePages pages) =>
            pages.Follow(page, context.Request, context.RequestAborted) is { } events
                ? Stream(context, events)
                : Problems.Of(StatusCodes.Status404NotFound, $"There is no page {page}."));
        api.MapGet("/tail", (HttpContext context, RecordPages records) =>
            Stream(context, records.TailAsync(QueryOf(context.Request.Query), context.RequestAborted)));
        api.MapGet("/records", async (HttpContext context, RecordPages records) =>
            TypedResults.Json(await records.ReadAsync(QueryOf(context.Request.Query), context.RequestAborted), PageJson.Default.Records));
        app.MapPost(Commands, async (PageRows.CommandLine line, CommandRunner commands, CancellationToken cancellation) =>
            CommandRunner.Refuse(line.Arguments) is { } why
                ? (IResult)Problems.Of(StatusCodes.Status400BadRequest, why)
                : TypedResults.Json(await commands.RunAsync(line.Arguments, cancellation), PageJson.Default.CommandResult))
                    .ExcludeFromDescription();
    }

    private static void MapFile(this IEndpointRouteBuilder app, string name)
    {
        using var resource = typeof(DashboardEndpoints).Assembly.GetManifestResourceStream($"dashboard/{name}")!;
        var bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, 8))}\"");
        var type = Path.GetExtension(name) switch { ".html" => "text/html", ".css" => "text/css", _ => "text/javascript" }
            + "; charset=utf-8";
        app.MapGet(name == "index.html" ? "/" : $"/{name}", (HttpContext context, ClusterObserver observer) =>
        {
            observer.Start();
            var headers = context.Response.Headers;
            headers.ContentSecurityPolicy = SecurityPolicy;
            headers.XContentTypeOptions = "nosniff";
            headers["Referrer-Policy"] = "no-referrer";
            headers.CacheControl = "no-cache"; // The browser asks whether the file has changed.
            return TypedResults.Bytes(bytes, type, entityTag: tag);
        }).ExcludeFromDescription();
    }

    private static IResult Stream(HttpContext context, IAsyncEnumerable<string> events)
    {
        if (Interlocked.Increment(ref _streams) > MaxStreams)
        {
            Interlocked.Decrement(ref _streams);
            return Problems.Of(StatusCodes.Status503ServiceUnavailable, $"{MaxStreams} dashboards are open already. Close some.");
        }
        context.Response.OnCompleted(() =>
        {
            Interlocked.Decrement(ref _streams);
            return Task.CompletedTask;
        });
        return TypedResults.ServerSentEvents(events);
    }

    /// <exception cref="UsageException">The topic is missing, or a number is wrong.</exception>
    private static RecordPages.Query QueryOf(IQueryCollection query)
    {
        return new(
            TextOf("topic") ?? throw new UsageException("The topic is missing."), NumberOf("partition"), TextOf("from") ?? "latest",
            TextOf("key"), Math.Clamp(NumberOf("take") ?? 100, 1, RecordPages.MaxRecords), NumberOf("bytes") ?? 2_000);

        string? TextOf(string name) => query[name].ToString() is { Length: > 0 } text ? text : null;

        int? NumberOf(string name) => TextOf(name) is not { } text ? null
            : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : throw new UsageException($"{name}: '{text}' is no number.");
    }
}
