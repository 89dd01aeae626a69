namespace ActorBroker.Persistence.Events;

/// <summary>Remembers the last stored sequence number of each writer whose latest write was rejected. Akka uses up the numbers of rejected
/// events, so another writer may have stored the number before that writer's next event. The class is thread-safe.</summary>
internal sealed class UnstoredNumbers
{
    /// <summary>A writer that stops after a rejection leaves its entry behind, so all are dropped at this number.</summary>
    private const int MaxWriters = 1_000_000;

    private readonly Dictionary<(string PersistenceId, string? Writer), long> _lastStored = [];

    public void Add((string PersistenceId, string? Writer) writer, long lastStored)
    {
        lock (_lastStored)
        {
            if (_lastStored.Count >= MaxWriters) _lastStored.Clear();
            _lastStored[writer] = lastStored;
        }
    }

    /// <returns>The number, or null if the writer's latest write was stored.</returns>
    public long? Take((string PersistenceId, string? Writer) writer)
    {
        lock (_lastStored) return _lastStored.Remove(writer, out var last) ? last : null;
    }
}
