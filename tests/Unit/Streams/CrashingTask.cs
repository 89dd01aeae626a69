using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Streams;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;
using ActorBroker.TestKit;

namespace ActorBroker.Tests.Unit.Streams;

/// <summary>A record of a model. Its value is its number among all records.</summary>
internal sealed record Event(int Input, string Key, long AtMs, int Number)
{
    public override string ToString() => $"{Input}:{Key}@{AtMs}#{Number}";
}

/// <summary>Runs a step as an instance would under faults. Records arrive in random portions, and between any two steps the task may
/// commit or crash. A crash loses the uncommitted work and maybe the store, and the changelog may be compacted.</summary>
internal sealed class CrashingTask
{
    private const long NowMs = 1_000_000;

    private readonly Step _step;
    private readonly Random _random;
    private readonly ConsumedRecord[][] _inputs;
    private readonly List<Change> _changelog = [];
    private readonly List<ProducerRecord> _committed = [];
    private MemoryStore _store = new();
    private int _stored;
    private StreamTask _task = null!; // Run begins with a restart, which sets it.
    private long[] _fetched = [];

    private CrashingTask(Topology topology, IReadOnlyList<Event> events, int seed)
    {
        _step = topology.Steps.Single();
        _random = new(seed);
        _inputs = [.. _step.Inputs.Select((input, number) => events.Where(each => each.Input == number)
            .Select((each, offset) => new ConsumedRecord(
                new(input.Topic, 0), new(offset), each.AtMs, default, Bytes(each.Key),
                each.Number < 0 ? null : Bytes($"{each.Number}"), []))
            .ToArray())];
    }

    /// <summary>The numbers of the committed late records.</summary>
    public List<int> Late =>
        [.. Of(_step.Topology.LateTopic).Select(record => Serializers.Default<int>().Deserialize(record.Value!.Value.Span))];

    public int DeadLetters => Of(_step.Topology.DeadLetterTopic).Count();

    /// <summary>The number of slots and timers in the store.</summary>
    public int Entries => _store.Count - 2;

    public static CrashingTask Run(Topology topology, IReadOnlyList<Event> events, int seed)
    {
        var run = new CrashingTask(topology, events, seed);
        run.Restart();
        while (run.Step()) continue;
        run.Commit(crashesBeforeStore: false);
        return run;
    }

    public List<(string Key, T Value)> Results<T>() =>
    [
        .. Of(_step.Output).Select(record =>
            (Encoding.UTF8.GetString(record.Key!.Value.Span), Serializers.Default<T>().Deserialize(record.Value!.Value.Span))),
    ];

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private IEnumerable<ProducerRecord> Of(string topic) => _committed.Where(record => record.Topic == topic);

    private bool Step()
    {
        var dice = _random.Next(100);
        if (dice < 10) Commit(crashesBeforeStore: dice == 0);
        else if (dice < 12) Restart();
        var number = _random.Next(_inputs.Length);
        for (var count = _random.Next(3); count > 0 && _fetched[number] < _inputs[number].Length; count--)
            _task.Inputs[number].Add(_inputs[number][_fetched[number]++]);
        _task.Inputs[number].IsCaughtUp = _fetched[number] == _inputs[number].Length;
        return _task.TryStep(NowMs, skipsBackoff: true) || !Array.TrueForAll(_task.Inputs, input => input.IsCaughtUp);
    }

    private void Commit(bool crashesBeforeStore)
    {
        var changes = _task.TakeChanges(_task.Inputs.ToDictionary(input => input.Partition.Topic, input => input.Next.Value));
        _changelog.AddRange(changes.Records);
        _committed.AddRange(_task.Results.Records);
        _task.Results.Clear();
        if (crashesBeforeStore) Restart();
        else _task.State.Apply(changes, new("", _stored = _changelog.Count, NowMs));
        if (_random.Next(2) == 0) _task.ClearCache();
    }

    private void Restart()
    {
        if (_random.Next(2) == 0)
        {
            _store = new();
            _stored = 0;
        }

        var missing = _changelog[_stored..];
        if (_random.Next(2) == 0) missing = [.. missing.AsEnumerable().Reverse().DistinctBy(change => Convert.ToHexString(change.Key))];
        var state = new StateTable(_store);
        state.Apply(new(missing, []), new("", _stored = _changelog.Count, NowMs));
        var policy = FailurePolicy.DeadLetter(_step.Topology.DeadLetterTopic, maxAttempts: 3);
        var settings = new TaskSettings(new("") { FailurePolicy = policy }, Partitions: 1, new int[_inputs.Length], 1 << 20);
        _task = new(_step, 0, settings, state, NowMs);
        foreach (var input in _task.Inputs) input.Next = new(state.Progress?.Offsets[input.Partition.Topic] ?? 0);
        _fetched = Array.ConvertAll(_task.Inputs, input => input.Next.Value);
    }
}
