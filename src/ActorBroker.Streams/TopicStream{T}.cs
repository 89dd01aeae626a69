using ActorBroker.Client;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Streams.Serialization;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams;

/// <summary>
/// A topic used as input to steps. <see cref="Process"/> is the fundamental stateful operator; <see cref="Aggregates"/>,
/// <see cref="Windowing"/> and <see cref="Joins"/> are built on it.
/// </summary>
/// <remarks>A step's name also identifies its state, so a renamed step is a new step, which starts from the oldest record.</remarks>
/// <typeparam name="T">The type of the values.</typeparam>
public class TopicStream<T>
{
    internal TopicStream(Topology topology, string topic, ValueCodec<T> serializer)
    {
        Topology = topology;
        Topic = topic;
        Serializer = serializer;
    }

    public string Topic { get; }

    internal Topology Topology { get; }

    internal ValueCodec<T> Serializer { get; }

    internal Func<T, DateTimeOffset>? Timestamp { get; init; }

    /// <summary>A step that only counts accepts a tombstone, even if the type of the values has no null.</summary>
    internal bool IsCounted { get; private init; }

    internal TopicStream<T> Counted => new(Topology, Topic, Serializer) { Timestamp = Timestamp, IsCounted = true };

    /// <summary>Adds a step that calls a handler for each record, with the state of the record's key.</summary>
    /// <remarks>
    /// If a handler throws, its changes and results are rolled back, and <see cref="StreamsOptions.FailurePolicy"/> applies. A record
    /// without a key fails too. Uncommitted records are reprocessed after a crash, so side effects may be repeated.
    /// </remarks>
    /// <param name="output">The output topic, which is also the step's name. It is created if it does not exist.</param>
    /// <param name="onRecord">Handles a record. Its <see cref="Record{T}.Timestamp"/> is the event time.</param>
    /// <param name="onTimer">Handles a timer that <see cref="KeyState{TState, TOut}.Set"/> has set.</param>
    /// <param name="serializer">The serializer for the results, or null for <see cref="Serializers.Default"/>.</param>
    /// <param name="stateSerializer">The serializer for the state, or null for <see cref="Serializers.Default"/>.</param>
    /// <returns>The results. A query returns the key's state in slot 0, or the default of its type.</returns>
    /// <exception cref="ArgumentException">The name is not a valid topic name, or is already used in the topology.</exception>
    public StatefulStream<TOut, TState?> Process<TState, TOut>(
        string output, RecordHandler<T, TState, TOut> onRecord, TimerHandler<TState, TOut>? onTimer = null,
        IAsyncSerializer<TOut>? serializer = null, IAsyncSerializer<TState>? stateSerializer = null)
    {
        var states = StateOf(output, stateSerializer);
        var results = Add(output, "process", onRecord, onTimer, serializer, states, slots => FirstSlot(slots, states));
        results.Step.State = states;
        return results;
    }

    /// <summary>
    /// Adds a step that moves each record, unchanged, to the partition of its key. Use it if producers don't partition by murmur2, or if
    /// the topic has gained partitions or may do so later. Tombstones are kept, so it also works for tables.
    /// </summary>
    /// <inheritdoc cref="Repartition(string, Func{T, RecordKey}, int?)"/>
    public TopicStream<T> Repartition(string name, int? partitions = null) => Counted.AddRepartition(
        name, "repartition by the same key", partitions, Serializer.Serializer, _ => (changes, _) => changes.Forward(), keepsKeys: true);

    /// <summary>Adds a step that gives each value a new key, so that downstream steps can group by that key.</summary>
    /// <param name="name">The name of the step, which writes to the internal topic <c>APPLICATION-NAME-repartition</c>.</param>
    /// <param name="partitions">The number of partitions, or null to match this topic.</param>
    public TopicStream<T> Repartition(string name, Func<T, RecordKey> key, int? partitions = null) =>
        Repartition<T>(name, record => [(key(ValueOf(record)), record.Value!)], partitions, Serializer.Serializer);

    /// <summary>
    /// Adds a step that maps each record to zero or more values with new keys. The values inherit the record's event time.
    /// </summary>
    /// <param name="serializer">The serializer for the new values, or null for <see cref="Serializers.Default"/>.</param>
    /// <inheritdoc cref="Repartition(string, Func{T, RecordKey}, int?)"/>
    public TopicStream<TOut> Repartition<TOut>(
        string name, Func<Record<T>, IEnumerable<(RecordKey Key, TOut Value)>> results, int? partitions = null,
        IAsyncSerializer<TOut>? serializer = null) =>
        AddRepartition(name, "repartition by a new key", partitions, serializer, values => (changes, record) =>
        {
            foreach (var (key, value) in results(record))
                changes.Emit(key ?? throw new InvalidDataException("The new key is null."), value, values, changes.TimestampMs);
        });

    /// <summary>Works like <see cref="Process"/>, with any view of the state for queries.</summary>
    /// <param name="operation">See <see cref="Step.Operator"/>.</param>
    /// <param name="other">Makes the second input of a join.</param>
    /// <param name="holdBackMs">See <see cref="Step.HoldBackMs"/>.</param>
    internal StatefulStream<TOut, TView> Add<TState, TOut, TView>(
        string output, string operation, RecordHandler<T, TState, TOut> onRecord, TimerHandler<TState, TOut>? onTimer,
        IAsyncSerializer<TOut>? serializer, ISerializer<TState> states, Func<StoredSlot[], TView> view,
        Func<ValueCodec<TOut>, StepInput>? other = null, long holdBackMs = 0)
    {
        var results = new ValueCodec<TOut>(serializer, output);
        var input = ToInput(onRecord, states, results);
        var step = Topology.Add(
            output, operation, other is null ? [input] : [input, other(results)], results,
            onTimer is null ? null : (changes, slot) => onTimer(new(changes, states, results), slot));
        step.HoldBackMs = holdBackMs;
        return new(step, results, view);
    }

    internal StepInput ToInput<TState, TOut>(
        RecordHandler<T, TState, TOut> onRecord, ISerializer<TState> states, ValueCodec<TOut> results, bool isTable = false) =>
        new StepInput<T>(this, (changes, record) => onRecord(new(changes, states, results), record)) { IsTable = isTable };

    internal StateSerializer<TState> StateOf<TState>(string step, IAsyncSerializer<TState>? serializer) =>
        new(step, new(serializer, ApplicationNames.Changelog(Topology.ApplicationId, step)));

    /// <summary>Returns the value of slot 0, or the default of its type.</summary>
    internal static TState? FirstSlot<TState>(StoredSlot[] slots, ISerializer<TState> states) =>
        Array.Find(slots, slot => slot.Slot == 0) is { } found ? states.Deserialize(found.Value) : default;

    /// <exception cref="InvalidDataException">The record is a tombstone.</exception>
    internal static T ValueOf(Record<T> record) => record.Value ?? throw new InvalidDataException("The record has no value.");

    private TopicStream<TOut> AddRepartition<TOut>(
        string name, string operation, int? partitions, IAsyncSerializer<TOut>? serializer,
        Func<ValueCodec<TOut>, Action<KeyChanges, Record<T>>> handler, bool keepsKeys = false)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(partitions ?? 1, nameof(partitions));
        var values = new ValueCodec<TOut>(serializer, ApplicationNames.Repartition(Topology.ApplicationId, name));
        var step = Topology.Add(name, operation, [new StepInput<T>(this, handler(values))], values, repartitions: true);
        step.OutputPartitions = partitions;
        step.KeepsKeys = keepsKeys;
        return new(Topology, step.Output, values);
    }
}
