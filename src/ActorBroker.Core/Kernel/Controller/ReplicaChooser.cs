using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>
/// Chooses brokers for the replicas of one partition after the other. It prefers, in this order: the rack with the fewest replicas of the
/// partition; the rack with the fewest replicas of the topic for each of its brokers; the broker with the fewest replicas of the topic; the
/// broker that shares the fewest partitions with those chosen, so that when a broker fails, its load goes to many others; the broker with
/// the fewest replicas of all topics.
/// </summary>
/// <remarks>
/// If racks have equally many brokers, no broker gets two replicas of a topic more than another: each partition uses the racks with the
/// fewest, so the numbers of two racks differ by one at most, and so do those of two brokers in a rack. A broker without a rack is a rack
/// of its own.
/// </remarks>
internal sealed class ReplicaChooser
{
    private readonly List<Load> _loads;

    /// <summary>The number of the topic's partitions that two brokers share.</summary>
    private readonly Dictionary<(BrokerId, BrokerId), int> _shared = [];

    /// <param name="topic">The topic's partitions so far.</param>
    public ReplicaChooser(MetadataImage image, ImmutableArray<PartitionImage> topic, Func<BrokerImage, bool> isUsable)
    {
        var racks = new Dictionary<string, Rack>(StringComparer.Ordinal);
        _loads = [];
        foreach (var broker in image.Brokers.Values.Where(isUsable))
        {
            var rack = broker.Rack is { } name
                ? racks.TryGetValue(name, out var known) ? known : racks[name] = new Rack()
                : new Rack();
            rack.Brokers++;
            var (replicas, preferred) = image.ReplicaCounts.Of(broker.Id);
            _loads.Add(new Load(broker.Id, rack) { Replicas = replicas, Leaders = preferred });
        }
        foreach (var replica in topic.SelectMany(p => p.Replicas))
            if (Find(replica) is { } load)
            {
                load.TopicReplicas++;
                load.Rack.TopicReplicas++;
            }
        foreach (var partition in topic) Share(partition.Replicas);
    }

    /// <summary>Chooses the brokers for one more partition, in any order.</summary>
    public ImmutableArray<BrokerId> Next(int replicationFactor)
    {
        Invariant.Holds(replicationFactor >= 1 && replicationFactor <= _loads.Count);
        foreach (var load in _loads) load.Rack.Taken = 0;
        ImmutableArray<BrokerId> chosen = [];
        while (chosen.Length < replicationFactor) chosen = chosen.Add(Pick(chosen));
        Share(chosen);
        return chosen;
    }

    private BrokerId Pick(ImmutableArray<BrokerId> taken)
    {
        Load? best = null;
        foreach (var load in _loads)
        {
            if (taken.Contains(load.Broker)) continue;
            load.Shared = taken.Sum(other => _shared.GetValueOrDefault(Pair(load.Broker, other)));
            if (best is null || load.CompareTo(best) < 0) best = load;
        }
        best!.Replicas++;
        best.TopicReplicas++;
        best.Rack.TopicReplicas++;
        best.Rack.Taken++;
        return best.Broker;
    }

    private void Share(ImmutableArray<BrokerId> replicas)
    {
        for (var i = 0; i < replicas.Length; i++)
            for (var j = 0; j < i; j++)
            {
                var pair = Pair(replicas[i], replicas[j]);
                _shared[pair] = _shared.GetValueOrDefault(pair) + 1;
            }
    }

    private static (BrokerId, BrokerId) Pair(BrokerId a, BrokerId b) => a < b ? (a, b) : (b, a);

    private Load? Find(BrokerId broker)
    {
        foreach (var load in _loads)
            if (load.Broker == broker) return load;
        return null;
    }

    private sealed class Rack
    {
        public int Brokers { get; set; }
        public int TopicReplicas { get; set; }

        /// <summary>The number of replicas of the current partition in this rack.</summary>
        public int Taken { get; set; }
    }

    private sealed class Load(BrokerId broker, Rack rack)
    {
        public BrokerId Broker { get; } = broker;
        public Rack Rack { get; } = rack;
        public int TopicReplicas { get; set; }
        public int Replicas { get; set; }

        /// <summary>The number of the topic's partitions that this broker shares with the brokers chosen so far.</summary>
        public int Shared { get; set; }

        /// <summary>The number of partitions whose preferred leader this broker is.</summary>
        public int Leaders { get; init; }

        public int CompareTo(Load other)
        {
            var order = Rack.Taken.CompareTo(other.Rack.Taken);
            // This compares the replicas per broker of both racks, as fractions with the same denominator.
            if (order == 0)
                order = ((long)Rack.TopicReplicas * other.Rack.Brokers).CompareTo((long)other.Rack.TopicReplicas * Rack.Brokers);
            if (order == 0) order = TopicReplicas.CompareTo(other.TopicReplicas);
            if (order == 0) order = Shared.CompareTo(other.Shared);
            if (order == 0) order = Replicas.CompareTo(other.Replicas);
            if (order == 0) order = Leaders.CompareTo(other.Leaders);
            return order != 0 ? order : Broker.CompareTo(other.Broker);
        }
    }
}
