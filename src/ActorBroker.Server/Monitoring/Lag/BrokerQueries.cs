using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Monitoring;

/// <summary>Sends requests whose failure makes some figures unknown, but must not fail or delay the others.</summary>
/// <param name="Timeout">The time limit for each broker.</param>
/// <param name="Warn">Gets the reason for each missing figure. Several threads may call it at once.</param>
internal sealed record BrokerQueries(KafkaClient Client, TimeSpan Timeout, Action<string> Warn)
{
    /// <returns>The result, or null if the broker has failed or has not responded in time.</returns>
    public async Task<T?> TryAsync<T>(BrokerId broker, Func<CancellationToken, Task<T>> request, CancellationToken cancellation)
        where T : class
    {
        using var timeout = new CancellationTokenSource(Timeout, Client.Options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            if (Client.Metadata.AddressOf(broker) is null) await Client.RefreshAsync([], either.Token);
            return await request(either.Token);
        }
        catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
        {
            Warn($"a request to broker {broker} failed: {e.Message}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            Warn($"broker {broker} did not respond in time");
        }
        return null;
    }
}
