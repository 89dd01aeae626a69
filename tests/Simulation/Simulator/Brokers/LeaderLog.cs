using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>Checks that each epoch of a partition has only one leader.</summary>
internal sealed class LeaderLog
{
    /// <summary>Name of the replicas' log entry.</summary>
    public const string LeadsEntry = nameof(Replicas.Log.Leads);

    private readonly Dictionary<(TopicPartition Partition, Epoch Epoch), string> _leaders = [];
    private readonly Dictionary<TopicPartition, List<(string Host, TimeSpan Start)>> _starts = [];

    /// <summary>Raised when a replica becomes the leader.</summary>
    public event Action<SimulatedNode, TopicPartition>? Began;

    /// <summary>The epoch with two leaders; null: none.</summary>
    public string? Violation { get; private set; }

    /// <summary>The number of leader epochs.</summary>
    public int Count => _leaders.Count;

    /// <summary>When another broker became the leader after this one; null: it has not been replaced.</summary>
    public TimeSpan? ReplacedAt(TopicPartition partition, string host)
    {
        var starts = _starts[partition];
        var last = starts.FindLastIndex(each => each.Host == host);
        return last < starts.Count - 1 ? starts[last + 1].Start : null;
    }

    public void Leads(SimulatedNode node, IReadOnlyList<KeyValuePair<string, object?>> entry)
    {
        TopicPartition? partition = null;
        Epoch? epoch = null;
        foreach (var (_, value) in entry)
        {
            if (value is TopicPartition p) partition = p;
            else if (value is Epoch e) epoch = e;
        }
        if (partition!.Value.Topic == Administrator.Reused) return; // Each topic with this name has its own epochs.
        Began?.Invoke(node, partition.Value);
        if (!_starts.TryGetValue(partition.Value, out var starts)) _starts.Add(partition.Value, starts = []);
        starts.Add((node.Name, node.World.Now));
        var term = (partition.Value, epoch!.Value);
        if (!_leaders.TryAdd(term, node.Name) && _leaders[term] != node.Name)
            Violation ??= $"{term} is led by {_leaders[term]} and by {node.Name}";
    }
}
