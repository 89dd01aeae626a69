using System.Collections.Concurrent;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Storage;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Validation;

/// <summary>Distinguishes a schema that isn't registered from one that was just registered through another broker. Thread-safe.</summary>
/// <remarks>Validation can't wait for the log. So the first time that a record has an unknown schema, the producer is told to retry while
/// the store catches up. The retry has the same timestamp, which distinguishes it from a later record, whose schema may exist by then.
/// </remarks>
internal sealed class UnknownSchemas(RegistryStore store)
{
    /// <summary>At this size, the table is cleared, which costs the affected producers one more retry.</summary>
    private const int MaxRecords = 100_000;

    private readonly ConcurrentDictionary<(string Topic, SchemaId Id, long TimestampMs), Task<bool>> _rounds = new();
    private int _count;

    /// <param name="state">The state in which the record's schema was not found.</param>
    /// <returns>True if that state contains everything that was registered before the record first arrived.</returns>
    public bool IsConfirmed(string topic, SchemaId id, long timestampMs, RegistryState state)
    {
        if (store.IsComplete(state)) return true;
        var key = (topic, id, timestampMs);
        if (_rounds.TryGetValue(key, out var round))
        {
            if (!round.IsCompleted) return false;
            // The round may have ended after the caller read the state.
            if (round.Result) return ReferenceEquals(state, store.Current);
        }
        else if (Interlocked.Increment(ref _count) % MaxRecords == 0) _rounds.Clear();
        _rounds[key] = TryRefreshAsync();
        return false;
    }

    /// <summary>The table must not keep the round itself, which refers to a whole state.</summary>
    private async Task<bool> TryRefreshAsync() => (await store.RefreshAsync().ConfigureAwait(false)).Failure is null;
}
