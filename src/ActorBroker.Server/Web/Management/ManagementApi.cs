using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Core.Patterns;
using ActorBroker.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Server.Web.Management;

/// <summary>The part of RabbitMQ's management HTTP API that tools depend on. It uses the admin client of the request's user, so the broker
/// checks the permissions. <c>docs/reference/management-api.md</c> lists the requests.</summary>
internal static class ManagementApi
{
    /// <summary>The first path segments of RabbitMQ's API, including those that only get an explanation.</summary>
    private static readonly string[] Resources =
    [
        "aliveness-test", "all-configuration", "auth", "bindings", "channels", "cluster-name", "connections", "consumers", "definitions",
        "deprecated-features", "exchanges", "extensions", "feature-flags", "federation-links", "global-parameters", "health", "nodes",
        "operator-policies", "overview", "parameters", "permissions", "policies", "queues", "rebalance", "reset", "shovels", "stream",
        "topic-permissions", "user-limits", "users", "users-without-permissions", "version", "vhost-limits", "vhosts", "whoami",
    ];

    public static void AddManagement(this IServiceCollection services) => services.AddSingleton<LargeBodies>();

    public static void MapManagement(this IEndpointRouteBuilder app)
    {
        RequestDelegate serve = ServeAsync;
        foreach (var resource in Resources) app.Map($"/api/{resource}/{{**rest}}", serve).WithMetadata(new Marker());
    }

    /// <summary>True if the request belongs to this API and may change something.</summary>
    public static bool IsChange(HttpContext context) =>
        !HttpMethods.IsGet(context.Request.Method) && context.GetEndpoint()?.Metadata.GetMetadata<Marker>() is not null;

    private static async Task ServeAsync(HttpContext context)
    {
        using var request = new ManagementRequest(context);
        Reply reply;
        try
        {
            reply = await (RouteAsync(request) ?? Task.FromResult(Unsupported(request)));
        }
        catch (Exception e) when (ReplyTo(e) is { } known)
        {
            reply = known;
        }

        await reply.WriteAsync(context);
    }

    /// <returns>Null if the request is not supported.</returns>
    private static Task<Reply>? RouteAsync(ManagementRequest request) => request.Path switch
    {
        ["queues", ..] => QueueEndpoints.RouteAsync(request),
        ["exchanges" or "bindings", ..] => ExchangeEndpoints.RouteAsync(request),
        ["policies", ..] => PolicyEndpoints.RouteAsync(request),
        _ => ClusterEndpoints.RouteAsync(request),
    };

    private static Reply Unsupported(ManagementRequest request)
    {
        var instead = request.Path.FirstOrDefault() switch
        {
            "users" or "whoami" or "users-without-permissions" => " Use 'actorbroker users'.",
            "permissions" or "topic-permissions" => " Use 'actorbroker acls'.",
            "nodes" or "feature-flags" or "cluster-name" => " Use 'actorbroker cluster'.",
            "operator-policies" => " Use an ordinary policy.",
            "user-limits" or "vhost-limits" => " Use 'actorbroker quotas'.",
            _ => "",
        };
        return Reply.NotFound(
            "ActorBroker does not support this RabbitMQ management API request. It supports overview, health, vhosts, queues, exchanges, "
            + $"bindings, policies, connections and definitions.{instead}");
    }

    /// <summary>As in RabbitMQ, a missing permission is 401, and a failed precondition is 400.</summary>
    private static Reply? ReplyTo(Exception error) => error switch
    {
        KafkaException { Code: ErrorCode.ResourceNotFound } => Reply.NotFound(error.Message),
        KafkaException { Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed or ErrorCode.SecurityDisabled } =>
            Reply.Error(StatusCodes.Status401Unauthorized, "not_authorised", error.Message),
        KafkaException { IsRetriable: true } or KafkaException { Code: ErrorCode.UnknownServerError } => Reply.Unavailable(error.Message),
        KafkaException or FormatException or JsonException or PatternException or BadHttpRequestException =>
            Reply.BadRequest(error.Message),
        IOException or TimeoutException => Reply.Unavailable(error.Message),
        _ => null,
    };

    private sealed class Marker;
}

/// <summary>A response of the management API.</summary>
internal sealed record Reply(int Status, JsonNode? Body = null, string? Location = null)
{
    /// <summary>People read the responses with curl. They are never embedded in HTML, so quotes and arrows need no escapes.</summary>
    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static Reply NoContent { get; } = new(StatusCodes.Status204NoContent);

    public static Reply Ok(JsonNode body) => new(StatusCodes.Status200OK, body);

    public static Reply Declared(bool isNew) => isNew ? new(StatusCodes.Status201Created) : NoContent;

    public static Reply NotFound(string reason = "Not Found") => Error(StatusCodes.Status404NotFound, "Object Not Found", reason);

    public static Reply BadRequest(string reason) => Error(StatusCodes.Status400BadRequest, "bad_request", reason);

    public static Reply Unavailable(string reason) => Error(StatusCodes.Status503ServiceUnavailable, "service_unavailable", reason);

    public static Reply Error(int status, string error, string reason) =>
        new(status, new JsonObject { ["error"] = error, ["reason"] = reason });

    public async Task WriteAsync(HttpContext context)
    {
        context.Response.StatusCode = Status;
        if (Location is not null) context.Response.Headers.Location = Location;
        if (Body is null) return;
        context.Response.ContentType = "application/json";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        await using (var json = new Utf8JsonWriter(context.Response.BodyWriter, Readable)) Body.WriteTo(json);
        await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
    }
}
