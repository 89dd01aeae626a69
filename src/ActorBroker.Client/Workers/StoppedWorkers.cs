using System.Collections.Concurrent;

namespace ActorBroker.Client.Workers;

/// <summary>The workers of a client that <see cref="FailurePolicy.Stop"/> has stopped. Nobody awaits workers, so the health check reports
/// them. They stay stopped until the application restarts. The class is thread-safe.</summary>
internal sealed class StoppedWorkers
{
    private readonly ConcurrentDictionary<(string Topic, string Group), Exception> _causes = new();

    /// <summary>Keeps the first cause, because other workers may fail while they finish their records.</summary>
    public void Add(string topic, string group, Exception cause) => _causes.TryAdd((topic, group), cause);

    /// <returns>A sentence for each stopped group and the cause of the first one, or null if no workers have stopped.</returns>
    public (string Description, Exception Cause)? Describe()
    {
        var stopped = _causes.ToArray();
        if (stopped.Length == 0) return null;
        var sentences = stopped.Select(each =>
            $"The failure policy stopped the workers for topic '{each.Key.Topic}' in group '{each.Key.Group}': "
            + $"{each.Value.Message.TrimEnd('.')}.");
        return ($"{string.Join(' ', sentences)} Fix the cause and restart the application.", stopped[0].Value);
    }
}
