using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Server.Web.Rest;

/// <summary>The REST API below <c>/api</c>, described by <c>/api/openapi.json</c>.</summary>
internal static class RestApi
{
    /// <summary>Each user with permissions of its own has a producer, so the records that wait in it must need little memory.</summary>
    private static readonly ProducerOptions OfUser = new(new ClientSettings { ["buffer.memory"] = $"{4 << 20}" });

    public static void AddRest(this IServiceCollection services)
    {
        services.AddScoped(provider => new RecordProducer(
            provider.GetRequiredService<KafkaClient>(), provider.GetRequiredService<WebUsers.Identity>().User is null ? new() : OfUser))
                .AddScoped<RestMembers>();
        services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull;
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, RestJson.Default);
        });
        // The default version changes with ASP.NET Core, and users generate clients from this document.
        services.AddOpenApi(document => document.OpenApiVersion = Microsoft.OpenApi.OpenApiSpecVersion.OpenApi3_1);
        services.AddProblemDetails(problems => problems.CustomizeProblemDetails = problem =>
            problem.ProblemDetails.Detail ??= problem.ProblemDetails.Status switch
            {
                StatusCodes.Status400BadRequest => "A parameter is missing or has the wrong type. See /api/openapi.json.",
                StatusCodes.Status404NotFound or StatusCodes.Status405MethodNotAllowed =>
                    "Unknown endpoint. See /api/openapi.json for the available endpoints.",
                _ => null,
            });
    }

    public static void MapRest(this IEndpointRouteBuilder app)
    {
        app.MapRegistry();
        app.MapOpenApi("/api/openapi.json");
        var api = app.MapGroup("/api");
        api.MapViews();
        api.MapProduce();
        api.MapConsume();
        api.MapShares();
    }
}
