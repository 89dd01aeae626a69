using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Client;

/// <summary>
/// Reports healthy if a broker responds and none of the client's workers has been stopped by <see cref="FailurePolicy.Stop"/>. Otherwise,
/// it reports the registered failure status, with the reason in the description.
/// </summary>
/// <remarks>
/// Add it with <c>services.AddHealthChecks().AddCheck&lt;ActorBrokerHealthCheck&gt;("actorbroker")</c>. Use it for readiness, not for
/// liveness, because the application can still queue records while the brokers are unreachable and does not need to be restarted.
/// </remarks>
public sealed class ActorBrokerHealthCheck(ActorBrokerClient client) : IHealthCheck
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (client.StoppedWorkers.Describe() is var (description, cause))
            return new HealthCheckResult(context.Registration.FailureStatus, description, cause);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            return HealthCheckResult.Healthy($"{await client.PingAsync(limit.Token).ConfigureAwait(false)} brokers");
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            var reason = e is OperationCanceledException ? $"No broker responded within {Limit.TotalSeconds} seconds." : e.Message;
            return new HealthCheckResult(context.Registration.FailureStatus, reason, e);
        }
    }
}
