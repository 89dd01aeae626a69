namespace ActorBroker.Persistence.Queries;

/// <summary>The queries that have seen all records of a window. A query for one persistence id wakes up only for that id's records, so idle
/// queries cost nothing. It is not thread-safe, and a woken query continues on another thread.</summary>
internal sealed class WaitingQueries
{
    private readonly Dictionary<ReadCursor, TaskCompletionSource> _arrivals = [];
    private readonly Dictionary<string, HashSet<ReadCursor>> _byId = new(StringComparer.Ordinal);
    private readonly HashSet<ReadCursor> _ofAllIds = [];

    public bool IsEmpty => _arrivals.Count == 0;

    public Task Add(ReadCursor cursor)
    {
        var arrival = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _arrivals.Add(cursor, arrival);
        if (cursor.PersistenceId is not { } id) _ofAllIds.Add(cursor);
        else if (_byId.TryGetValue(id, out var cursors)) cursors.Add(cursor);
        else _byId.Add(id, [cursor]);
        return arrival.Task;
    }

    /// <returns>What the query waits for, or null if it does not wait.</returns>
    public TaskCompletionSource? Remove(ReadCursor cursor)
    {
        if (!_arrivals.Remove(cursor, out var arrival)) return null;
        if (cursor.PersistenceId is not { } id) _ofAllIds.Remove(cursor);
        else if (_byId[id].Remove(cursor) && _byId[id].Count == 0) _byId.Remove(id);
        return arrival;
    }

    /// <summary>Wakes and returns the queries that may want records of a chunk.</summary>
    public List<ReadCursor> WakeFor(RecordChunk chunk)
    {
        var woken = Wake([.. _ofAllIds]);
        foreach (var record in chunk.Records)
            if (_byId.TryGetValue(record.PersistenceId, out var cursors)) woken.AddRange(Wake([.. cursors]));
        return woken;
    }

    public List<ReadCursor> WakeAll() => Wake([.. _arrivals.Keys]);

    public void FailAll(Exception cause)
    {
        foreach (var cursor in _arrivals.Keys.ToList()) Remove(cursor)?.SetException(cause);
    }

    private List<ReadCursor> Wake(List<ReadCursor> cursors)
    {
        foreach (var cursor in cursors) Remove(cursor)?.SetResult();
        return cursors;
    }
}
