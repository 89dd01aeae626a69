using System.Collections.Concurrent;
using ActorBroker.Client;

namespace ActorBroker.Streams.Running;

/// <summary>The last record of a key in one partition.</summary>
/// <param name="Hash">Identifies the serialized value, or is null for a tombstone.</param>
/// <param name="Error">Why the value can't be used, or null.</param>
internal readonly record struct Row<T>(int Partition, long TimestampMs, int? Hash, T? Content, Exception? Error = null)
{
    public bool IsTombstone => Hash is null;

    public T Value => Error is null ? Content! : throw Error; // The rows of a table are not tombstones.
}

/// <summary>The current row of each key of a table. One thread applies records, and any thread reads.</summary>
/// <remarks>A key can have records in several partitions, because producers use different partitioners and topics gain partitions. Within a
/// partition the last offset wins, and across partitions the newest timestamp. So the content does not depend on the order in which the
/// partitions are read.</remarks>
internal sealed class TableRows<T>(string topic)
{
    /// <summary>The last record in each partition, for the keys that have several.</summary>
    private readonly ConcurrentDictionary<RecordKey, Row<T>[]> _scattered = new();

    /// <summary>Recent tombstones, which hide older values that other partitions may still deliver.</summary>
    private Dictionary<RecordKey, Row<T>> _tombstones = [];

    /// <summary>The tombstones that the next call of <see cref="ExpireTombstones"/> drops.</summary>
    private Dictionary<RecordKey, Row<T>> _olderTombstones = [];

    public ConcurrentDictionary<RecordKey, Row<T>> Current { get; } = new();

    /// <summary>Whether any key has had records in several partitions.</summary>
    public bool HasScatteredKeys { get; private set; }

    public bool HasTombstones => _tombstones.Count + _olderTombstones.Count > 0;

    /// <summary>Returns the partitions that hold a value of the key, if it has records in several.</summary>
    public int[] ScatteredIn(RecordKey key) =>
        _scattered.TryGetValue(key, out var rows) ? [.. rows.Where(row => !row.IsTombstone).Select(row => row.Partition)] : [];

    public void Apply(RecordKey key, Row<T> row)
    {
        if (HasScatteredKeys && _scattered.TryGetValue(key, out var rows))
            Merge(key, [.. rows.Where(each => each.Partition != row.Partition), row]);
        else if (TakeLast(key) is { } last && last.Partition != row.Partition) Merge(key, [last, row]);
        else Publish(key, row);
    }

    /// <summary>Forgets the tombstones that were known at the previous call. Call it only when all partitions have been read beyond the
    /// records that were stored at that time.</summary>
    public void ExpireTombstones()
    {
        _olderTombstones = _tombstones;
        _tombstones = [];
    }

    private Row<T>? TakeLast(RecordKey key) =>
        Current.TryGetValue(key, out var row) || _tombstones.Remove(key, out row) || _olderTombstones.Remove(key, out row) ? row : null;

    private void Merge(RecordKey key, Row<T>[] rows)
    {
        HasScatteredKeys = true;
        var newest = rows.MaxBy(row => row.TimestampMs);
        if (Array.Exists(rows, row => row.TimestampMs == newest.TimestampMs && row.Hash != newest.Hash))
            newest = newest with
            {
                Hash = 0,
                Error = new TopologyException(
                    $"Key '{key}' of table '{topic}' has different values with the same timestamp in several partitions, so its latest "
                    + "value is unknown. Set or remove the key through the table, which updates all of these partitions."),
            };
        if (Array.TrueForAll(rows, row => row.IsTombstone)) _scattered.TryRemove(key, out _);
        else _scattered[key] = rows;
        Publish(key, newest);
    }

    private void Publish(RecordKey key, Row<T> row)
    {
        if (!row.IsTombstone)
        {
            Current[key] = row;
            return;
        }
        Current.TryRemove(key, out _);
        _tombstones[key] = row;
    }
}
