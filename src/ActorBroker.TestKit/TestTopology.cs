using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Streams;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.TestKit;

/// <summary>Runs the steps of a topology on the test's thread, without a broker, and with a clock that only the test advances. Each topic
/// has one partition. When a method returns, all steps have processed its effects.</summary>
/// <remarks>The steps are those of a real instance, with their serializers, timers, late records and dead letters.</remarks>
public sealed class TestTopology
{
    private readonly Topology _topology;
    private readonly List<(Step Step, StreamTask Task)> _tasks = [];
    private readonly Dictionary<string, List<ConsumedRecord>> _topics = [];

    /// <summary>The number of records of each topic that <see cref="Read"/> has returned.</summary>
    private readonly Dictionary<string, int> _read = [];

    /// <param name="start">The first time of the clock, or null for the machine's time.</param>
    /// <param name="configure">Changes the options. Those about commits, memory, the folder and the clock have no effect.</param>
    public TestTopology(Topology topology, DateTimeOffset? start = null, Func<StreamsOptions, StreamsOptions>? configure = null)
    {
        (_topology, Now) = (topology, start ?? DateTimeOffset.UtcNow);
        var options = new StreamsOptions(StateDirectory: "");
        options = configure?.Invoke(options) ?? options;
        foreach (var step in topology.Steps)
        {
            var settings = new TaskSettings(options, Partitions: 1, new int[step.Inputs.Length], new ProducerOptions().MaxRequestBytes);
            _tasks.Add((step, new(step, partition: 0, settings, new(new MemoryStore()), NowMs)));
        }
    }

    /// <summary>The time of the clock. Event time never passes it.</summary>
    public DateTimeOffset Now { get; private set; }

    /// <summary>All records of <see cref="Topology.LateTopic"/>.</summary>
    public IReadOnlyList<Record<byte[]>> LateRecords => RecordsOf(_topology.LateTopic).ConvertAll(record => record.ToRecord());

    /// <summary>All records of <see cref="Topology.DeadLetterTopic"/>.</summary>
    public IReadOnlyList<Record<byte[]>> DeadLetters => RecordsOf(_topology.DeadLetterTopic).ConvertAll(record => record.ToRecord());

    private long NowMs => Now.ToUnixTimeMilliseconds();

    /// <summary>Advances the clock. As in a real instance, windows close with the next record, or at once if the options have
    /// <see cref="StreamsOptions.AdvancesWhenIdle"/> and the idle timeout has passed.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time would go back.</exception>
    public void Advance(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        Now += by;
        Run();
    }

    /// <summary>Appends a record to a topic.</summary>
    /// <param name="timestamp">The record's timestamp, or null for <see cref="Now"/>.</param>
    /// <exception cref="TopologyException">A step has failed, and <see cref="StreamsOptions.StopsOnError"/> is set.</exception>
    public void Send<T>(TopicStream<T> stream, RecordKey? key, T? value, DateTimeOffset? timestamp = null)
    {
        var bytes = new ArrayBufferWriter<byte>();
        if (value is not null) stream.Serializer.Serialize(value, bytes);
        SendBytes(stream.Topic, key, value is null ? null : bytes.WrittenSpan.ToArray(), timestamp);
    }

    /// <summary>Appends a record without a serializer, such as a damaged record, or a tombstone for a value type.</summary>
    /// <inheritdoc cref="Send"/>
    /// <exception cref="ArgumentException">No step reads the topic.</exception>
    public void SendBytes(string topic, RecordKey? key, byte[]? value, DateTimeOffset? timestamp = null)
    {
        if (!_tasks.Exists(each => Array.Exists(each.Step.Inputs, input => input.Topic == topic)))
            throw new ArgumentException($"No step reads {topic}. Add all steps before you create the TestTopology.", nameof(topic));
        Append(new(topic, key?.Bytes, ConsumedRecord.Optional(value), TimestampMs: timestamp?.ToUnixTimeMilliseconds()));
        Run();
    }

    /// <summary>Returns the records that a topic has got since the last call.</summary>
    public IReadOnlyList<Record<T>> Read<T>(TopicStream<T> stream)
    {
        var (records, first) = (RecordsOf(stream.Topic), _read.GetValueOrDefault(stream.Topic));
        var reader = new StepInput<T>(stream, (_, _) => { });
        _read[stream.Topic] = records.Count;
        return records[first..].ConvertAll(record => (Record<T>)reader.Read(record, out _));
    }

    /// <summary>Returns the state of a key, as <see cref="RunningTopology.AskAsync"/> does.</summary>
    /// <exception cref="ArgumentException">The step is not one of this topology.</exception>
    public TView Ask<T, TView>(StatefulStream<T, TView> step, RecordKey key) => step.View(
        (_tasks.Find(each => each.Step == step.Step).Task ?? throw new ArgumentException("The step is not in the topology.", nameof(step)))
        .State.Query(key));

    private List<ConsumedRecord> RecordsOf(string topic) => _topics.TryGetValue(topic, out var found) ? found : _topics[topic] = [];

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
            foreach (var record in RecordsOf(input.Partition.Topic).Skip((int)input.Next.Value)) input.Add(record);
            input.IsCaughtUp = true;
        }
        while (task.TryStep(NowMs)) continue;
        task.State.Apply(task.TakeChanges([]), new Checkpoint("", Offset: 0, NowMs));
        task.ClearCache();
        task.Results.Records.ForEach(Append);
        task.Results.Clear();
    }
}
