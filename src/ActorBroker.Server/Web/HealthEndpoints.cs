using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Server.Commands;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Server.Web;

/// <summary>Health checks for load balancers, Kubernetes and scripts: status 200 or 503.</summary>
internal static class HealthEndpoints
{
    /// <summary>Some load balancers send HEAD.</summary>
    private static readonly string[] _methods = [HttpMethods.Get, HttpMethods.Head];

    public static void MapHealth(this IEndpointRouteBuilder app, EmbeddedBroker broker)
    {
        var health = app.MapGroup("/healthz");
        health.MapMethods("/live", _methods, () => Results.Text("The process is running."));
        health.MapMethods("/ready", _methods, async (IServiceProvider services, CancellationToken cancellation) =>
            await WhyNotReadyAsync(broker, services, cancellation) is { } why
                ? NotNow(why)
                : Results.Text(broker.Host.Options.IsOnlyController ? "The node is connected to a "
                    + "controller." : "The broker is serving clients."));
        // The requests share one check, because they need no login, and a check reads the metadata of all topics.
        var checks = new SharedResult<StopCheck>(app.ServiceProvider.GetRequiredService<TimeProvider>());
        health.MapMethods("/can-stop", _methods, async (IServiceProvider services, CancellationToken cancellation) =>
        {
            var check = await CheckAsync(services, cancellation);
            return check.Harm is { } harm ? NotNow(harm) : Results.Text("This broker can be stopped.");
        });
        health.MapMethods("/can-continue", _methods, async (IServiceProvider services, CancellationToken cancellation) =>
        {
            var check = await CheckAsync(services, cancellation);
            return check.Behind > 0 ? NotNow($"Out-of-sync replicas on this broker: {check.Behind}")
                : check.LacksVote ? NotNow("This broker does not count toward the quorum yet.")
                : check.TemporaryHarm is { } harm ? NotNow(harm)
                : Results.Text("A rolling update can continue with the next broker.");
        });

        async Task<StopCheck> CheckAsync(IServiceProvider services, CancellationToken cancellation)
        {
            var check = await checks.GetAsync(() => broker.Host.Options.IsOnlyController
                    ? StopCheck.OfControllerAsync(broker.Host)
                    : StopCheck.ReadAsync(services.GetRequiredService<KafkaClient>(), new(broker.Id), CancellationToken.None))
                .WaitAsync(cancellation);
            return check with { HidesNames = true };
        }
    }

    /// <returns>Null if all disks work.</returns>
    public static string? DiskProblemOf(EmbeddedBroker broker) => broker.Host.HasFullDisk ? "A disk on this broker is full."
        : broker.Host.HasStalledDisk ? "A disk on this broker has stalled: writes or flushes are taking too long."
        : null;

    /// <returns>Null if the broker is ready.</returns>
    public static async Task<string?> WhyNotReadyAsync(EmbeddedBroker broker, IServiceProvider services, CancellationToken cancellation)
    {
        if (DiskProblemOf(broker) is { } problem) return problem;
        var controller = broker.Host.Options.IsOnlyController
            ? broker.Host.Metadata.Controller
            : (await new ClusterAdmin(services.GetRequiredService<KafkaClient>()).DescribeAsync(cancellation)).ControllerId;
        return controller.IsNone ? "There is no controller." : null;
    }

    private static IResult NotNow(string why) => Results.Text(why, statusCode: StatusCodes.Status503ServiceUnavailable);
}
