using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Client;

/// <summary>A health check that is healthy if a broker responds and <see cref="FailurePolicy.Stop"/> has not stopped any workers of the
/// client. Otherwise its description gives the reason, and the registration of the check decides the status.</summary>
/// <remarks>Add it with <c>services.AddHealthChecks().AddCheck&lt;ActorBrokerHealthCheck&gt;("actorbroker")</c>. Use it for readiness, not
/// for liveness, because the program still accepts records to send while no broker answers, and needs no restart.</remarks>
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
