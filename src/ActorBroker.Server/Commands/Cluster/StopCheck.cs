using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>What would happen if a broker stopped now.</summary>
/// <param name="NeededBy">The number of partitions that would have fewer than min.insync.replicas.</param>
/// <param name="EndsCluster">True if there would be no controller, so that the other brokers would refuse clients.</param>
/// <param name="Behind">The number of replicas on this broker that are not in sync.</param>
internal sealed record StopCheck(int NeededBy, bool EndsCluster, int Behind)
{
    private const string VotersKey = "controller.quorum.voters";
    private const int MaxNamedPartitions = 20;

    /// <summary>The replicated partitions that would go offline, because this broker has their last in-sync replica.</summary>
    public TopicPartition[] LastInSync { get; init; } = [];

    /// <summary>The partitions that would go offline, because this broker has their only replica. Waiting does not change that.</summary>
    public TopicPartition[] Unreplicated { get; init; } = [];

    /// <summary>True if the cluster has no other broker, so no partition could stay online.</summary>
    public bool IsOnlyBroker { get; init; }

    /// <summary>True if messages only count partitions, because the reader may not be allowed to know the names of topics.</summary>
    public bool HidesNames { get; init; }

    /// <summary>All partitions that would go offline.</summary>
    public IEnumerable<TopicPartition> Offline => LastInSync.Concat(Unreplicated);

    /// <summary>True if the broker is a voter whose vote does not count yet.</summary>
    public bool LacksVote { get; init; }

    /// <summary>The harm of a stop as a sentence, or null if the broker can be stopped.</summary>
    public string? Harm => TemporaryHarm ?? (IsOnlyBroker ? null : UnreplicatedWarning);

    /// <summary>Names the <see cref="Unreplicated"/> partitions, or is null if there are none.</summary>
    public string? UnreplicatedWarning =>
        Unreplicated.Length == 0 ? null
        : $"Partitions that would go offline because this broker hosts their only replica: {Describe(Unreplicated)}";

    /// <summary>The harm that ends when the other brokers are running and in sync, or null. Rolling updates wait only for this.</summary>
    public string? TemporaryHarm =>
        EndsCluster ? "Stopping this broker would leave the quorum without a majority, and the cluster would reject clients."
        : LastInSync.Length > 0 ? "Partitions that would go offline because this broker hosts their last in-sync replica: "
            + $"{Describe(LastInSync)}"
        : NeededBy > 0 ? $"Partitions that would fall below min.insync.replicas without this broker: {NeededBy}"
        : null;

    /// <exception cref="KafkaException">There is no such broker.</exception>
    public static async Task<StopCheck> ReadAsync(KafkaClient client, BrokerId broker, CancellationToken cancellation)
    {
        var admin = new ClusterAdmin(client);
        var cluster = await admin.DescribeAsync(cancellation);
        var (quorum, isSilent) = cluster.ControllerId.IsNone ? default : await new QuorumAdmin(client).TryDescribeAsync(cancellation);
        // Only the quorum lists the nodes that are only controllers, so without a controller an unknown id is not an error.
        if (cluster.Brokers.All(b => b.BrokerId != broker) && !cluster.ControllerId.IsNone && !isSilent
            && quorum?.Journal.CurrentVoters.Concat(quorum.Journal.Observers).Any(node => node.Id == broker) != true)
            throw new KafkaException(ErrorCode.BrokerIdNotRegistered, $"Broker {broker} is not registered");
        var topics = await new TopicAdmin(client).AllAsync(cancellation);
        var minimum = await admin.MinInSyncAsync(topics.Select(t => t.Name!), cancellation);
        if (cluster.ControllerId.IsNone) return Of(broker, cluster, [], [], topics, minimum);
        var voters = cluster.Brokers.Any(b => b.BrokerId == broker && b.IsFenced) ? []
            : quorum?.Voters ?? await ConfiguredVotersAsync(client, broker, cancellation);
        return Of(
            broker, isSilent ? cluster with { ControllerId = BrokerId.None } : cluster, voters, quorum?.NotCounting ?? [], topics, minimum);
    }

    /// <summary>Checks a node of this process that is only a controller. Such a node has no client and no replicas.</summary>
    public static async Task<StopCheck> OfControllerAsync(BrokerHost host)
    {
        QuorumStatus? quorum;
        try
        {
            quorum = (await host.Controller.AskAsync<ControllerCommand.DescribeQuorum.Answer>(
                new ControllerCommand.DescribeQuorum(), host.Options.Cluster.SessionTimeout)).Status;
        }
        catch (TimeoutException)
        {
            quorum = null; // The check then says that there is no controller.
        }
        var voters = quorum?.Voters ?? [];
        var image = host.Metadata.Current;
        return Of(
            host.Id, new() { ControllerId = quorum?.Leader ?? BrokerId.None }, [.. voters.Select(voter => voter.Address.Id)],
            [.. voters.Where(voter => !voter.Counts || !image.IsServing(voter.Address.Id)).Select(voter => voter.Address.Id)], [], []);
    }

    /// <summary>Computes the check. <see cref="NeededBy"/> excludes partitions that need all of their replicas, and
    /// <see cref="EndsCluster"/> a quorum that needs all of its voters. Otherwise their brokers could never be stopped.</summary>
    /// <param name="notCounting">The voters whose votes do not count now.</param>
    /// <param name="minimum">The min.insync.replicas of each topic.</param>
    public static StopCheck Of(
        BrokerId broker, DescribeClusterResponse cluster, BrokerId[] voters, BrokerId[] notCounting, MetadataResponse.Topic[] topics,
        Dictionary<string, int> minimum)
    {
        var others = voters.Except([broker, .. notCounting, .. cluster.Brokers.Where(b => b.IsFenced).Select(b => b.BrokerId)]).Count();
        return new(
            topics.Where(t => minimum.ContainsKey(t.Name!)).Sum(t => t.Partitions.Count(p =>
                p.ReplicaNodes.Contains(broker) && p.ReplicaNodes.Length > minimum[t.Name!]
                && p.IsrNodes.Count(b => b != broker) < minimum[t.Name!])),
            cluster.ControllerId.IsNone || (voters.Length > 2 && voters.Contains(broker) && others <= voters.Length / 2),
            topics.Sum(t => t.Partitions.Count(p => p.ReplicaNodes.Contains(broker) && !p.IsrNodes.Contains(broker))))
        {
            LacksVote = notCounting.Contains(broker),
            LastInSync = Where(p => p.ReplicaNodes.Length > 1 && p.IsrNodes.SequenceEqual([broker])),
            Unreplicated = Where(p => p.ReplicaNodes.SequenceEqual([broker]) && p.IsrNodes.Contains(broker)),
            IsOnlyBroker = cluster.Brokers.All(b => b.BrokerId == broker),
        };

        TopicPartition[] Where(Func<MetadataResponse.Partition, bool> matches) =>
        [
            .. topics.OrderBy(t => t.Name, StringComparer.Ordinal)
                .SelectMany(t => t.Partitions.Where(matches).Select(p => new TopicPartition(t.Name!, p.Index))),
        ];
    }

    private string Describe(TopicPartition[] partitions)
    {
        if (HidesNames) return $"{partitions.Length}";
        var more = partitions.Length > MaxNamedPartitions ? ", ..." : "";
        return $"{partitions.Length} ({string.Join(", ", partitions.Take(MaxNamedPartitions))}{more})";
    }

    /// <summary>Reads the voters from the configs if the cluster can't describe them.</summary>
    /// <returns>The voters, or empty if the broker is alone.</returns>
    private static async Task<BrokerId[]> ConfiguredVotersAsync(KafkaClient client, BrokerId broker, CancellationToken cancellation)
    {
        var configs = await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Broker, $"{broker}", cancellation);
        var voters = Array.Find(configs, c => c.Name == VotersKey)?.Value ?? "";
        return [.. voters.Split(',').Select(text => VoterAddress.TryParse(text.Trim(), out var voter) ? voter.Id : BrokerId.None)
            .Where(id => !id.IsNone)];
    }
}
