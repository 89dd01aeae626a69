using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Client;

/// <summary>Healthy if a broker answers. Otherwise the description says why not, and the registration of the check chooses the
/// status.</summary>
/// <remarks>Add it by <c>services.AddHealthChecks().AddCheck&lt;ActorBrokerHealthCheck&gt;("actorbroker")</c>. While no broker answers, the
/// program still accepts records to send, so it need not be restarted: the check is for readiness, not for liveness.</remarks>
public sealed class ActorBrokerHealthCheck(ActorBrokerClient client) : IHealthCheck
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            return HealthCheckResult.Healthy($"{await client.PingAsync(limit.Token).ConfigureAwait(false)} brokers");
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            var reason = e is OperationCanceledException ? $"No broker has answered for {Limit.TotalSeconds} seconds." : e.Message;
            return new HealthCheckResult(context.Registration.FailureStatus, reason, e);
        }
    }
}
