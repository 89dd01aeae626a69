namespace ActorBroker.Client.Connections;

/// <summary>Retries with exponential backoff.</summary>
internal static class Retry
{
    /// <summary>A command fails after this many connections were closed at their first request. A stopping broker closes only one, and a
    /// person should not wait longer for the reason.</summary>
    private const int MaxFirstRequestsOfCommand = 3;

    /// <summary>Whether the error is a broken connection, a timeout, or an error that Kafka calls retriable.</summary>
    public static bool IsRetriable(Exception error) =>
        error is IOException and not NoBrokerException { IsRetriable: false } or TimeoutException or KafkaException { IsRetriable: true };

    /// <summary>Runs <paramref name="attempt"/> until it succeeds, fails with another error, or
    /// <see cref="ClientOptions.RetryTimeout"/> is over.</summary>
    public static async Task<T> RunAsync<T>(
        ClientOptions options, Func<CancellationToken, Task<T>> attempt, CancellationToken cancellation)
    {
        var started = options.Time.GetTimestamp();
        var closed = 0;
        for (var backoff = options.RetryBackoff; ; backoff = NextBackoff(options, backoff))
        {
            try
            {
                return await attempt(cancellation);
            }
            catch (Exception e) when (IsRetriable(e)
                && options.Time.GetElapsedTime(started) + backoff < options.RetryTimeout)
            {
                if (options.IsCommand && e.GetBaseException() is FirstRequestException && ++closed == MaxFirstRequestsOfCommand) throw;
                await Task.Delay(backoff, options.Time, cancellation);
            }
        }
    }

    public static TimeSpan NextBackoff(ClientOptions options, TimeSpan backoff) =>
        TimeSpan.FromTicks(Math.Min(2 * backoff.Ticks, options.MaxRetryBackoff.Ticks));
}
