using ActorBroker.Client.Admin.Applications;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Streams;
using ActorBroker.Streams.Deployment;
using ActorBroker.Streams.Stores;

namespace ActorBroker.TestKit;

/// <summary>What outlives a deployment in a <see cref="TestTopology"/>: topics with one partition, step records and state. The name of a
/// topic is also its id.</summary>
internal sealed class MemoryCluster(string application)
{
    private readonly Dictionary<string, List<ConsumedRecord>> _topics = [];
    private readonly Dictionary<string, StateTable> _states = [];

    public Dictionary<string, StepRecord> Steps { get; } = [];

    public List<ConsumedRecord> RecordsOf(string topic) => _topics.TryGetValue(topic, out var found) ? found : _topics[topic] = [];

    public StateTable StateOf(string step) => _states.TryGetValue(step, out var found) ? found : _states[step] = new(new MemoryStore());

    /// <summary>Returns the offset at which a step continues.</summary>
    public Offset PositionOf(string step, InputRecord input) => new(
        _states.GetValueOrDefault(step)?.Progress?.Offsets[input.Topic] ?? input.FirstOffsets.ElementAtOrDefault(0));

    /// <exception cref="TopologyException">A real cluster would reject the start. Nothing was changed.</exception>
    public void Deploy(Topology topology, StreamsOptions options)
    {
        topology.Validate(options);
        var topics = topology.Steps.SelectMany(step => step.Inputs.Select(input => input.Topic).Append(step.Output)).Distinct()
            .ToDictionary(topic => topic, ExtentOf);
        foreach (var step in topology.Steps) topics[step.Changelog] = new(step.Changelog, Starts: [0], Ends: [0]);
        var groups = Steps.ToDictionary(step => step.Key, step => new GroupProgress(
            Members: 0, step.Value.Inputs.ToDictionary(input => new TopicPartition(input.Topic, 0), input => PositionOf(step.Key, input))));
        foreach (var (name, record) in Redeployment.Plan(topology.Steps, new(Steps, topics, groups), options.FailOnDataLoss).Changes())
            if (record is null) Steps.Remove(name);
            else Steps[name] = record;
    }

    /// <exception cref="InvalidOperationException">A real cluster would reject the reset. Nothing was changed.</exception>
    public List<string> Reset(IReadOnlyCollection<string> steps)
    {
        var selected = ResetPlanner.Select(Steps, steps);
        var topics = _topics.Keys.ToList().ToDictionary(topic => topic, ExtentOf);
        if (ResetPlanner.Obstacles(Steps, selected, topics, compacted: []).ToList() is [_, ..] obstacles)
            throw new InvalidOperationException(string.Join(' ', obstacles));
        foreach (var name in selected)
        {
            _states.Remove(name);
            _topics.Remove(ApplicationNames.Repartition(application, name));
            Steps[name] = Steps[name] with { Status = StepStatus.Reset };
        }
        return selected;
    }

    /// <summary>The records of a repartition topic count as purged as soon as all its readers have processed them.</summary>
    private TopicExtent ExtentOf(string topic)
    {
        var positions = Steps.Where(step => step.Value.Status == StepStatus.Active).SelectMany(
            step => step.Value.Inputs.Where(
                input => input.Topic == topic && Steps.GetValueOrDefault(input.Writer ?? "")?.Repartitions == true),
            (step, input) => PositionOf(step.Key, input).Value);
        return new(topic, [positions.DefaultIfEmpty(0).Min()], [RecordsOf(topic).Count]);
    }
}
