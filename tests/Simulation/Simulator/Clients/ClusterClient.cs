using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>The metadata that all clients of one process share: leaders and the highest known epochs.</summary>
internal sealed class ClusterClient(SimulatedNode node, IReadOnlyList<string> hosts)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private const int Port = 9092;
    private const short MetadataVersion = 12;

    private readonly Dictionary<TopicPartition, (BrokerId Broker, Epoch Epoch)> _leaders = [];
    private readonly Dictionary<TopicPartition, Epoch> _newest = [];
    private readonly Dictionary<BrokerId, (string Host, int Port)> _brokers = [];

    public SimulatedNode Node => node;

    /// <summary>The known leader of a partition; none if only the epoch of a newer one is known.</summary>
    public bool TryLeader(TopicPartition partition, out BrokerId leader, out Epoch epoch)
    {
        (leader, epoch) = _leaders.GetValueOrDefault(partition, (BrokerId.None, Epoch.None));
        return !leader.IsNone && _brokers.ContainsKey(leader) && epoch >= _newest.GetValueOrDefault(partition, Epoch.None);
    }

    /// <summary>Adds the epoch of a committed offset: leaders of lower epochs may not have the records before that offset
    /// (KIP-320).</summary>
    public void Heard(TopicPartition partition, Epoch epoch)
    {
        if (epoch > _newest.GetValueOrDefault(partition, Epoch.None)) _newest[partition] = epoch;
    }

    /// <summary>The known number of partitions of a topic, which never decreases.</summary>
    public int PartitionsOf(string topic) => _leaders.Keys.Count(p => p.Topic == topic);

    /// <summary>Writes to the world's trace.</summary>
    public void Say(FormattableString what) => node.World.Trace?.Invoke(
        string.Create(CultureInfo.InvariantCulture, $"{node.World.Now.TotalSeconds,12:F6} {node.Name} ")
            + FormattableString.Invariant(what));

    /// <summary>Waits for a random time around the given one.</summary>
    public Task PauseAsync(double seconds) =>
        Task.Delay(TimeSpan.FromSeconds(seconds * (0.5 + node.Random.NextDouble())), node.Time);

    public Task<Link> ConnectAsync(BrokerId broker) => _brokers.TryGetValue(broker, out var at)
        ? Link.ConnectAsync(node, at.Host, at.Port, Timeout)
        : Task.FromException<Link>(new IOException($"The address of broker {broker} is unknown."));

    /// <summary>Connects to a random broker.</summary>
    public Task<Link> ConnectAnyAsync() => Link.ConnectAsync(node, hosts[node.Random.Next(hosts.Count)], Port, Timeout);

    /// <summary>Requests the metadata from a random broker, and waits a while, also after an error.</summary>
    public async Task RefreshAsync(string topic)
    {
        await PauseAsync(0.2);
        try
        {
            using var link = await ConnectAnyAsync();
            await MetadataAsync(link, [new(topic)]);
        }
        catch (IOException)
        {
            // The next request goes to another broker.
        }
    }

    /// <param name="link">A connection to the broker.</param>
    /// <param name="topics">Null: all topics.</param>
    public async Task<MetadataResponse> MetadataAsync(Link link, MetadataRequest.Topic[]? topics)
    {
        var answer = await link.AskAsync(
            new MetadataRequest { Topics = topics, AllowAutoTopicCreation = false }, MetadataVersion, Timeout);
        foreach (var broker in answer.Brokers) _brokers[broker.NodeId] = (broker.Host, broker.Port);
        foreach (var found in answer.Topics)
            foreach (var partition in found.Partitions) Learn(new(found.Name!, partition.Index), partition);
        return answer;
    }

    /// <summary>Ignores metadata of an older epoch.</summary>
    private void Learn(TopicPartition partition, in MetadataResponse.Partition told)
    {
        if (_leaders.TryGetValue(partition, out var known) && known.Epoch > told.LeaderEpoch) return;
        _leaders[partition] = (told.LeaderId, told.LeaderEpoch);
    }
}
