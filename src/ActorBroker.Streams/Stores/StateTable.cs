using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Stores;

/// <summary>The records that a commit or a restore applies to the store.</summary>
/// <param name="EndedTimers">The timers whose index entries are deleted. A restore does not know them, and leaves them.</param>
/// <param name="NewTimers">The timers that the index lacks, or null if it may lack the timer of each record.</param>
internal sealed record StateChanges(List<Change> Records, List<SlotTimer> EndedTimers, List<SlotTimer>? NewTimers = null);

/// <summary>The store has all committed records of the changelog before an offset.</summary>
/// <param name="TopicId">The id of the changelog, which differs if the topic was deleted and created again.</param>
/// <param name="AtMs">The time at which the store reached the offset.</param>
internal sealed record Checkpoint(string TopicId, long Offset, long AtMs)
{
    /// <summary>Returns why the changelog's later records can't complete the store, or null if they can.</summary>
    /// <param name="tombstoneMs">The changelog's <c>delete.retention.ms</c>. Half of it is a margin for clocks and slow reads.</param>
    public string? ProblemWith(string topicId, long startOffset, long endOffset, long tombstoneMs, long nowMs) =>
        topicId != TopicId ? "the changelog topic was re-created"
        : Offset < startOffset || Offset > endOffset ? $"offset {Offset} is out of range for the changelog"
        // The marker of the last transaction follows the checkpoint.
        : endOffset > Offset + 1 && nowMs - AtMs > tombstoneMs / 2 ? "compaction may have removed tombstones that it has not applied"
        : null;
}

/// <summary>The committed state of a task, which is its changelog partition as a table with an index of the timers.</summary>
internal sealed class StateTable(IStateStore store)
{
    public Progress? Progress => Read<Progress>(StateLayout.StoredProgressKey);

    public Checkpoint? Checkpoint => Read<Checkpoint>(StateLayout.CheckpointKey);

    public SortedList<long, Cell> Load(RecordKey key)
    {
        var first = StateLayout.SlotKeyOf(key.Bytes.Span, long.MinValue);
        var last = StateLayout.SlotKeyOf(key.Bytes.Span, long.MaxValue);
        var found = store.Scan(first, [.. last, 0], int.MaxValue);
        var cells = new SortedList<long, Cell>(Math.Max(1, found.Count));
        foreach (var (slotKey, value) in found) cells.Add(StateLayout.SlotOf(slotKey), StateLayout.CellOf(value));
        return cells;
    }

    /// <summary>Returns the key of the first slot after a store key, or of the first slot of all. It is null at the end.</summary>
    public RecordKey? KeyAfter(byte[]? slotKey) =>
        store.Scan(slotKey is null ? StateLayout.FirstSlot : [.. slotKey, 0], StateLayout.AfterSlots, 1) is [var next]
            ? StateLayout.KeyOf(next.Key)
            : null;

    public StoredSlot[] Query(RecordKey key) => [.. Load(key).Select(cell => new StoredSlot(cell.Key, cell.Value.Value))];

    public List<SlotTimer> TimersFrom(byte[] indexKey, int count) =>
        store.Scan(indexKey, StateLayout.AfterTimers, count).ConvertAll(entry => StateLayout.TimerOf(entry.Key));

    /// <summary>Writes committed changes together with their checkpoint.</summary>
    /// <exception cref="InvalidDataException">A record is not of a changelog.</exception>
    public void Apply(StateChanges changes, Checkpoint checkpoint) => store.Write(EntriesOf(changes, checkpoint));

    private static IEnumerable<(byte[], byte[]?)> EntriesOf(StateChanges changes, Checkpoint checkpoint)
    {
        foreach (var timer in changes.EndedTimers) yield return (StateLayout.IndexKeyOf(timer), null);
        foreach (var timer in changes.NewTimers ?? []) yield return (StateLayout.IndexKeyOf(timer), []);
        foreach (var (key, value) in changes.Records)
            if (key.AsSpan().SequenceEqual(StateLayout.ProgressKey)) yield return (StateLayout.StoredProgressKey, value);
            else if (key.Length < StateLayout.Number || value is { Length: < StateLayout.Number })
                throw new InvalidDataException("The changelog contains a record that was not written by a step.");
            else
            {
                yield return (StateLayout.SlotKeyOf(key), value);
                if (changes.NewTimers is null && value is not null && StateLayout.NumberAt(value) is not Cell.NoTimer and var timerMs)
                    yield return (StateLayout.IndexKeyOf(timerMs, key), []);
            }
        yield return (StateLayout.CheckpointKey, JsonSerializer.SerializeToUtf8Bytes(checkpoint));
    }

    private T? Read<T>(byte[] key) where T : class =>
        store.Scan(key, [.. key, 0], 1) is [var only] ? JsonSerializer.Deserialize<T>(only.Value) : null;
}
