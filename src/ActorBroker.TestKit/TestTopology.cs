using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;
using ActorBroker.Streams;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.TestKit;

/// <summary>Runs the steps of a topology on the test's thread, without a broker, and with a clock that only the test advances. Each topic
/// has one partition. When a method returns, all steps have processed its effects.</summary>
/// <remarks>
/// The steps behave as in a real instance, including their serializers, timers, late records and failure policy. Retries don't wait for
/// their backoff, and a record that would be retried forever throws a <see cref="TopologyException"/> instead.
/// </remarks>
public sealed class TestTopology
{
    private readonly StreamsOptions _options;
    private readonly MemoryCluster _cluster;
    private readonly List<(Step Step, StreamTask Task)> _tasks = [];

    /// <summary>The number of records of each topic that <see cref="Read"/> has returned.</summary>
    private readonly Dictionary<string, int> _read = [];
    private Topology _topology;

    /// <param name="start">The initial time, or null to use the current system time.</param>
    /// <param name="configure">Configures the options. Commit, memory, directory and clock options have no effect.</param>
    public TestTopology(Topology topology, DateTimeOffset? start = null, Func<StreamsOptions, StreamsOptions>? configure = null)
    {
        var options = new StreamsOptions(StateDirectory: "");
        options = configure?.Invoke(options) ?? options;
        _options = options.FailurePolicy.MaxAttempts is null ? options with { FailurePolicy = FailurePolicy.Stop() } : options;
        _topology = topology;
        _cluster = new(topology.ApplicationId);
        Now = start ?? DateTimeOffset.UtcNow;
        Redeploy(topology);
    }

    /// <summary>The current time on the test clock. Event time never advances beyond it.</summary>
    public DateTimeOffset Now { get; private set; }

    /// <summary>All records in <see cref="Topology.LateTopic"/>.</summary>
    public IReadOnlyList<Record<byte[]>> LateRecords => RecordsOf(_topology.LateTopic).ConvertAll(record => record.ToRecord());

    /// <summary>All records in the failure policy's dead-letter topic.</summary>
    public IReadOnlyList<Record<byte[]>> DeadLetters =>
        _options.FailurePolicy.DeadLetterTopic is { } topic ? RecordsOf(topic).ConvertAll(record => record.ToRecord()) : [];

    /// <summary>The number of records dropped by table joins because the table had no row for their key.</summary>
    public long UnmatchedRecords { get; private set; }

    private long NowMs => Now.ToUnixTimeMilliseconds();

    /// <summary>Starts another version of the topology on the current topics and state. Migrations run, and new steps process the records
    /// that were sent earlier.</summary>
    /// <exception cref="TopologyException">A real instance would not start. The previous version then remains deployed.</exception>
    /// <exception cref="ArgumentException">The topology has a different application ID.</exception>
    public void Redeploy(Topology topology)
    {
        if (topology.ApplicationId != _topology.ApplicationId)
            throw new ArgumentException("The topologies have different application IDs, so they share no state.", nameof(topology));
        _cluster.Deploy(topology, _options);
        _topology = topology;
        _tasks.Clear();
        foreach (var step in topology.Steps)
        {
            var record = _cluster.Steps[step.Name];
            var settings = new TaskSettings(_options, Partitions: 1, new int[step.Inputs.Length], new ProducerOptions().MaxRequestBytes);
            var task = new StreamTask(step, partition: 0, settings with { States = record.States }, _cluster.StateOf(step.Name), NowMs);
            foreach (var (input, recorded) in task.Inputs.Zip(record.Inputs)) input.Next = _cluster.PositionOf(step.Name, recorded);
            _tasks.Add((step, task));
        }
        Run();
    }

    /// <summary>Stops the topology and resets steps, as <c>actorbroker streams reset</c> does. Call <see cref="Redeploy"/> next.</summary>
    /// <remarks>Unlike the command, it writes no tombstones for aggregates, and never accepts data loss.</remarks>
    /// <param name="steps">The steps to reset together with all steps downstream of them, or none for all steps.</param>
    /// <returns>The steps that were reset.</returns>
    /// <exception cref="InvalidOperationException">An input no longer contains the records required for a rebuild.</exception>
    /// <exception cref="ArgumentException">The step does not exist.</exception>
    public IReadOnlyList<string> Reset(params string[] steps)
    {
        var reset = _cluster.Reset(steps);
        _tasks.Clear();
        foreach (var emptied in _read.Keys.Where(topic => RecordsOf(topic).Count == 0).ToList()) _read.Remove(emptied);
        return reset;
    }

    /// <summary>
    /// Advances the clock. As in a real instance, windows close with the next record, or immediately if
    /// <see cref="StreamsOptions.AdvancesWhenIdle"/> is set and the idle timeout has passed.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The clock would move backward.</exception>
    public void Advance(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        Now += by;
        Run();
    }

    /// <summary>Appends a record to a topic.</summary>
    /// <param name="timestamp">The record's timestamp, or null for <see cref="Now"/>.</param>
    /// <exception cref="TopologyException">A step has failed, and the failure policy neither dead-letters nor skips.</exception>
    public void Send<T>(TopicStream<T> stream, RecordKey? key, T? value, DateTimeOffset? timestamp = null)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var headers = value is null ? null : stream.Serializer.Write(value, bytes);
        Send(stream.Topic, key, value is null ? null : bytes.WrittenSpan.ToArray(), headers, timestamp);
    }

    /// <summary>Appends a record without a serializer, such as a corrupt record, or a tombstone for a value type.</summary>
    /// <inheritdoc cref="Send{T}"/>
    /// <exception cref="ArgumentException">No step reads the topic.</exception>
    public void SendBytes(string topic, RecordKey? key, byte[]? value, DateTimeOffset? timestamp = null) =>
        Send(topic, key, value, headers: null, timestamp);

    /// <summary>Returns the records written to a topic since the last call.</summary>
    public IReadOnlyList<Record<T>> Read<T>(TopicStream<T> stream)
    {
        var records = RecordsOf(stream.Topic);
        var first = _read.GetValueOrDefault(stream.Topic);
        var reader = new StepInput<T>(stream, (_, _) => { });
        _read[stream.Topic] = records.Count;
        return records[first..].ConvertAll(record => (Record<T>)reader.Read(record, out _));
    }

    /// <summary>Returns the state of a key, as <see cref="RunningTopology.AskAsync"/> does.</summary>
    /// <exception cref="ArgumentException">The step does not belong to this topology.</exception>
    public TView Ask<T, TView>(StatefulStream<T, TView> step, RecordKey key) => step.View(
        (_tasks.Find(each => each.Step == step.Step).Task ?? throw new ArgumentException("The step is not in the topology.", nameof(step)))
        .State.Query(key));

    private List<ConsumedRecord> RecordsOf(string topic) => _cluster.RecordsOf(topic);

    private void Send(string topic, RecordKey? key, byte[]? value, RecordHeader[]? headers, DateTimeOffset? timestamp)
    {
        if (!_tasks.Exists(each => Array.Exists(each.Step.Inputs, input => input.Topic == topic)))
            throw new ArgumentException($"No step reads topic '{topic}'. Add all steps before you create the TestTopology.", nameof(topic));
        Append(new(topic, key?.Bytes, ConsumedRecord.Optional(value), Headers: headers, TimestampMs: timestamp?.ToUnixTimeMilliseconds()));
        Run();
    }

    private void Append(ProducerRecord record)
    {
        var records = RecordsOf(record.Topic);
        records.Add(new(
            new(record.Topic, 0), new(records.Count), record.TimestampMs ?? NowMs, default, record.Key?.ToArray(), record.Value?.ToArray(),
            record.Headers ?? []));
    }

    /// <summary>One pass is enough, because each step comes after those whose results it reads.</summary>
    private void Run() => _tasks.ForEach(each => Run(each.Task));

    private void Run(StreamTask task)
    {
        foreach (var input in task.Inputs)
        {
            // After a failure, the input still holds the records that an earlier call has added.
            foreach (var record in RecordsOf(input.Partition.Topic).Skip((int)input.Next.Value + input.Count)) input.Add(record);
            input.IsCaughtUp = true;
        }
        while (task.TryStep(NowMs, skipsBackoff: true)) continue;
        var offsets = task.Inputs.ToDictionary(input => input.Partition.Topic, input => input.Next.Value);
        task.State.Apply(task.TakeChanges(offsets), new Checkpoint("", Offset: 0, NowMs));
        task.ClearCache();
        task.Results.Records.ForEach(Append);
        UnmatchedRecords += task.Results.Unmatched;
        task.Results.Clear();
    }
}
