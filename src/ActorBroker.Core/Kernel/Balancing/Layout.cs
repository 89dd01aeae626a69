using ActorBroker.Protocol;

namespace ActorBroker.Core.Balancing;

/// <summary>The places of all replicas while <see cref="ReplicaBalance"/> changes them, with the sums of each broker.</summary>
internal sealed class Layout
{
    public Layout(ClusterLoad load)
    {
        var racks = load.Brokers.Select(b => b.Rack).ToList();
        var hosts = load.Brokers.Select((b, i) => new Host(b.Id, b.Rack is null ? i : racks.IndexOf(b.Rack), b.Use))
            .ToDictionary(h => h.Id);
        Usable = [.. hosts.Values.Where(h => h.Use == BrokerUse.Usable).OrderBy(h => h.Id)];
        Partitions =
        [
            .. load.Partitions.OrderByDescending(p => p.SizeBytes).ThenBy(p => p.Id.Topic, StringComparer.Ordinal)
                .ThenBy(p => p.Id.Partition).Select((p, rank) => new Placed(p, rank)),
        ];
        foreach (var partition in Partitions)
            foreach (var id in partition.Before.Replicas)
            {
                // The metadata of a client may name a broker that its list of brokers lacks.
                if (!hosts.TryGetValue(id, out var host)) hosts[id] = host = new Host(id, hosts.Count, BrokerUse.Away);
                partition.Add(host);
            }
    }

    /// <summary>The usable brokers, in the order of their ids.</summary>
    public Host[] Usable { get; }

    /// <summary>All partitions, the largest first.</summary>
    public Placed[] Partitions { get; }

    /// <summary>A broker with its replicas.</summary>
    /// <param name="rack">Brokers of the same rack have the same number.</param>
    public sealed class Host(BrokerId id, int rack, BrokerUse use)
    {
        private readonly Dictionary<string, int> _ofTopic = new(StringComparer.Ordinal);

        public BrokerId Id { get; } = id;

        public int Rack { get; } = rack;

        public BrokerUse Use { get; } = use;

        /// <summary>The partitions that have a replica on this broker, the largest first.</summary>
        public SortedSet<Placed> Partitions { get; } = new(Comparer<Placed>.Create(static (a, b) => a.Rank - b.Rank));

        public int Count => Partitions.Count;

        public long Bytes { get; private set; }

        /// <summary>The number of this broker's replicas that belong to the topic of a partition.</summary>
        public int CountOfTopic(Placed partition) => _ofTopic.GetValueOrDefault(partition.Before.Id.Topic);

        public void Add(Placed partition)
        {
            Partitions.Add(partition);
            Sum(partition, 1);
        }

        public void Remove(Placed partition)
        {
            Partitions.Remove(partition);
            Sum(partition, -1);
        }

        private void Sum(Placed partition, int sign)
        {
            Bytes += sign * partition.SizeBytes;
            _ofTopic[partition.Before.Id.Topic] = CountOfTopic(partition) + sign;
        }
    }

    /// <summary>A partition with its brokers.</summary>
    public sealed class Placed(ClusterLoad.Partition before, int rank)
    {
        private readonly List<Host> _hosts = [];

        public ClusterLoad.Partition Before { get; } = before;

        public int Rank { get; } = rank;

        public long SizeBytes => Before.SizeBytes;

        /// <summary>The brokers of the partition, the preferred leader first.</summary>
        public IReadOnlyList<Host> Hosts => _hosts;

        public bool IsOn(Host host) => _hosts.Contains(host);

        /// <summary>True if the plan has put the replica on this broker. Another broker in its place then costs no further copy.</summary>
        public bool IsNewOn(Host host) => !Before.Replicas.Contains(host.Id);

        /// <summary>Counts the replicas in the rack of a broker, without those on <paramref name="except"/> and on leaving
        /// brokers.</summary>
        public int InRackOf(Host host, Host? except)
        {
            var count = 0;
            foreach (var other in _hosts)
                if (other.Rack == host.Rack && other != except && other.Use != BrokerUse.Leaving) count++;
            return count;
        }

        /// <summary>True if a leader can send the records, and the move does not make the spread over the racks worse.</summary>
        public bool MayMove(Host from, Host to) => !Before.Isr.IsEmpty && !IsOn(to) && InRackOf(to, from) <= InRackOf(from, from);

        public void Add(Host host)
        {
            _hosts.Add(host);
            host.Add(this);
        }

        public void Remove(Host host)
        {
            _hosts.Remove(host);
            host.Remove(this);
        }

        public void Move(Host from, Host to)
        {
            _hosts[_hosts.IndexOf(from)] = to;
            from.Remove(this);
            to.Add(this);
        }
    }
}
