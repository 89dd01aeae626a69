using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Server.Web.Metrics;

/// <summary><c>/metrics</c> for Prometheus.</summary>
internal static class MetricsEndpoint
{
    public static void MapMetrics(this IEndpointRouteBuilder app) =>
        app.MapGet("/metrics",
            async (EmbeddedBroker broker, GroupMetrics groups, WebUsers.Identity identity, KafkaClient client, HttpContext context) =>
        {
            // Metrics have the names of all topics and groups. This request needs the right to describe the cluster.
            if (identity.User is not null) await new ClusterAdmin(client).MovingAsync(context.RequestAborted);
            await groups.RefreshAsync(context.RequestAborted);
            context.Response.ContentType = PrometheusText.ContentType;
            PrometheusText.Write(context.Response.BodyWriter, broker.Host.Metrics.Meter, groups.Meter);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
        });
}
