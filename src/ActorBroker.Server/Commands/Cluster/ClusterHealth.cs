using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <summary>Counts of brokers and partitions, and the problems that an operator has to solve.</summary>
/// <param name="Controller">The controller's id, or null if there is no controller.</param>
/// <param name="UnreachableBrokers">Brokers that the controller has fenced, or that do not answer this process.</param>
internal sealed record ClusterHealth(
    string ClusterId, int? Controller, int Brokers, int[] UnreachableBrokers, int Topics, int Partitions, int UnavailablePartitions,
    int UnderReplicatedPartitions, int UnderMinIsrPartitions, int AtMinIsrPartitions, int MovingPartitions)
{
    private const string TopicsPage = "#/topics?internal=true";

    [JsonIgnore]
    public Problem[] Findings { get; private init; } = [];

    public string[] Problems => Array.ConvertAll(Findings, problem => problem.Text);

    /// <summary>The cluster's level, or null if it was not requested or the broker's release has none.</summary>
    public Feature? MetadataVersion { get; init; }

    /// <summary>The voters, or empty if they are unknown.</summary>
    public int[] Voters { get; init; } = [];

    /// <summary>The voters that do not answer the controller, or have not caught up.</summary>
    public int[] VotersNotCounting { get; init; } = [];

    /// <summary>The partitions in which a replica has a fault.</summary>
    public int FaultyPartitions { get; init; }

    /// <summary>The partitions with data loss that no operator has acknowledged.</summary>
    public int DataLossPartitions { get; init; }

    /// <summary>The backups that the user may describe, or null if they could not be read.</summary>
    [JsonIgnore]
    public IReadOnlyList<BackupInfo>? Backups { get; private init; } = [];

    /// <summary>The mirrors that the user may describe, or null if they could not be read.</summary>
    [JsonIgnore]
    public IReadOnlyList<MirrorInfo>? Mirrors { get; private init; } = [];

    /// <inheritdoc cref="Of"/>
    public static async Task<ClusterHealth> ReadAsync(
        ClusterAdmin admin, DescribeClusterResponse cluster, BrokerId[] silent, MetadataResponse.Topic[] topics,
        Dictionary<string, int> minimum, DescribeHealthResponse.BrokerState[] brokers, CancellationToken cancellation)
    {
        var report = new HealthReport(await admin.Health.PartitionsAsync(topics: null, cancellation) ?? [], brokers);
        var (quorum, isSilent) = cluster.ControllerId.IsNone ? default : await admin.Quorum.TryDescribeAsync(cancellation);
        var leaderless = topics.Where(t => t.Partitions.Any(p => p.LeaderId.IsNone)).Select(t => t.Name!).ToList();
        return Of(
            isSilent ? cluster with { ControllerId = BrokerId.None } : cluster, silent, topics,
            await MovingAsync(admin, cancellation), minimum,
            leaderless.Count > 0 ? await admin.PartitionsAsync(leaderless, cancellation) : [], quorum, report);
    }

    /// <summary>Returns no moves if the user may not describe the cluster, so that the user still sees the state of the permitted
    /// topics.</summary>
    private static async Task<ListPartitionReassignmentsResponse.Topic[]> MovingAsync(ClusterAdmin admin, CancellationToken cancellation)
    {
        try
        {
            return await admin.MovingAsync(cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            return [];
        }
    }

    /// <param name="silent">Brokers that do not answer this process.</param>
    /// <param name="minimum">The min.insync.replicas of each topic.</param>
    /// <param name="details">The partitions of topics that lack a leader, with their eligible leader replicas. It is empty if the broker
    /// does not support DescribeTopicPartitions.</param>
    /// <param name="quorum">The metadata quorum, or null if it is unknown.</param>
    /// <param name="report">Faults and data loss, or null if they are unknown.</param>
    public static ClusterHealth Of(
        DescribeClusterResponse cluster, BrokerId[] silent, MetadataResponse.Topic[] topics,
        ListPartitionReassignmentsResponse.Topic[] moving, Dictionary<string, int> minimum,
        Dictionary<TopicPartition, DescribeTopicPartitionsResponse.Partition> details, Quorum? quorum = null, HealthReport? report = null)
    {
        report ??= HealthReport.Empty;
        var partitions = topics.SelectMany(t => t.Partitions).ToList();
        var moved = moving.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p.Index))).ToHashSet();
        var health = new ClusterHealth(
            cluster.ClusterId,
            // DescribeCluster names a broker in the place of a node that is only a controller.
            cluster.ControllerId.IsNone ? null : (quorum?.Journal.LeaderId ?? cluster.ControllerId).Value,
            cluster.Brokers.Length,
            [.. cluster.Brokers.Where(b => b.IsFenced).Select(b => b.BrokerId).Union(silent).Select(b => b.Value).Order()],
            topics.Length,
            partitions.Count,
            partitions.Count(p => p.LeaderId.IsNone),
            partitions.Count(p => p.IsrNodes.Length < p.ReplicaNodes.Length),
            CountInSync(topics, minimum, (inSync, least) => inSync < least),
            CountInSync(topics, minimum, (inSync, least) => inSync == least),
            moved.Count)
        {
            Voters = [.. quorum?.Voters.Select(voter => voter.Value) ?? []],
            VotersNotCounting = [.. quorum?.NotCounting.Select(voter => voter.Value) ?? []],
            FaultyPartitions = report.Partitions.Count(p => p.Faults.Length > 0),
            DataLossPartitions = report.Partitions.Count(p => LostRecords.Of(p).Any()),
        };
        // The new replicas of a partition that is being reassigned still have to catch up.
        var isBehind = topics.Any(t => t.Partitions.Any(
            p => p.IsrNodes.Length < p.ReplicaNodes.Length && !moved.Contains(new(t.Name!, p.Index))));
        return health with { Findings = [.. health.Find(isBehind, details, [.. report.Waiting]), .. report.Findings()] };
    }

    /// <param name="explained">Partitions without a leader for which the <see cref="HealthReport"/> has better advice.</param>
    private IEnumerable<Problem> Find(
        bool isBehind, Dictionary<TopicPartition, DescribeTopicPartitionsResponse.Partition> details, HashSet<TopicPartition> explained)
    {
        var missing = string.Join(", ", UnreachableBrokers);
        if (Controller is null)
        {
            yield return new("no-controller", "",
                "There is no controller, so leaders cannot be elected and topics cannot be created or changed. A majority of "
                + "controller.quorum.voters must be running"
                + (missing.Length > 0
                    ? $": start the unreachable brokers ({missing})."
                    : "; check the broker logs to see which are missing."));
            yield break; // All other problems follow from the missing controller.
        }
        foreach (var broker in UnreachableBrokers)
            yield return new("broker-unreachable", $"{broker}",
                $"Broker {broker} is unreachable. Start it, or check its log to see why it is not serving clients.");
        if (VotersNotCounting.Except(UnreachableBrokers).ToList() is { Count: > 0 } behind)
            yield return new("voter-behind", "",
                $"Voters not counting toward the quorum: {string.Join(", ", behind)}. Start any that are down. A running voter should be "
                + "catching up with the controller journal; check its log if it is not. Do not stop any other voters in the meantime. See: "
                + "actorbroker cluster voters");
        foreach (var advice in LeaderAdvice.For(details.Where(each => !explained.Contains(each.Key))))
            yield return new("no-leader", "", advice, TopicsPage);
        if (UnavailablePartitions > 0 && details.Count == 0)
            yield return new(
                "no-leader", "", "Some partitions have no leader. See: actorbroker topics describe --unavailable-partitions", TopicsPage);
        if (UnderMinIsrPartitions > 0)
            yield return new("under-min-isr", "",
                "Some partitions are below min.insync.replicas and are rejecting writes with acks=all. See: actorbroker topics describe "
                + "--under-min-isr-partitions", TopicsPage);
        if (isBehind && missing.Length == 0)
            yield return new(ClusterProblems.UnderReplicatedKind, "",
                "Some replicas are out of sync even though all brokers are running. If they do not catch up, check the broker logs. See: "
                + "actorbroker topics describe --under-replicated-partitions", TopicsPage);
    }

    /// <summary>Adds these full data directories to the problems.</summary>
    public ClusterHealth WithFull(IEnumerable<(BrokerId Broker, string Directory)> directories) => this with
    {
        Findings =
        [
            .. Findings,
            .. directories.Select(d => Problem.OfDisk("disk-full", d.Broker, d.Directory,
                $"The disk on broker {d.Broker} is full ({d.Directory}), so writes are being rejected. Delete records or topics, reduce "
                + "retention, or expand the disk. Reclaiming space can take a minute or two. To see disk usage, run: actorbroker log-dirs "
                + "describe")),
        ],
    };

    /// <summary>Adds the problems of these backups.</summary>
    /// <param name="backups">Null if they could not be read.</param>
    public ClusterHealth WithBackups(IReadOnlyList<BackupInfo>? backups) =>
        this with { Backups = backups, Findings = [.. Findings, .. (backups ?? []).SelectMany(BackupProblems.Of)] };

    /// <summary>Adds the problems of these mirrors.</summary>
    /// <param name="mirrors">Null if they could not be read.</param>
    public ClusterHealth WithMirrors(IReadOnlyList<MirrorInfo>? mirrors) =>
        this with { Mirrors = mirrors, Findings = [.. Findings, .. (mirrors ?? []).SelectMany(MirrorProblems.Of)] };

    public IEnumerable<string> Lines()
    {
        yield return $"Cluster: {ClusterId}  Controller: {(Controller is null ? "none" : $"{Controller}")}";
        yield return $"Brokers: {Brokers}"
            + (UnreachableBrokers.Length > 0 ? $", unreachable: {string.Join(',', UnreachableBrokers)}" : ", all reachable");
        if (Voters.Length > 1)
            yield return $"Voters: {string.Join(',', Voters)}"
                + (VotersNotCounting.Length > 0 ? $", not in quorum: {string.Join(',', VotersNotCounting)}" : ", all in quorum");
        yield return $"Topics: {Topics}  Partitions: {Partitions}";
        yield return $"Offline: {UnavailablePartitions}  Under-replicated: {UnderReplicatedPartitions}  "
            + $"Reassigning: {MovingPartitions}";
        yield return $"Below min.insync.replicas: {UnderMinIsrPartitions}  At min.insync.replicas: {AtMinIsrPartitions}";
        if (FaultyPartitions + DataLossPartitions > 0)
            yield return $"Partitions with faulty replicas: {FaultyPartitions}  With unresolved data loss: {DataLossPartitions}";
        foreach (var backup in Backups ?? [])
        {
            var latest = backup.Progress?.LastPoint is { } point ? BackupCommands.TextOf(point) : "unknown";
            yield return $"Backup '{backup.Name}': latest recovery point {latest}";
        }
        if (Mirrors is [_, ..])
            yield return $"Mirrors: {string.Join(", ", Mirrors.Select(each => $"{each.Name} ({MirrorStatusCommand.TextOf(each.State)})"))}";
        if (MetadataVersion is { } version) yield return ClusterFeatures.StatusOf(version);
    }

    /// <summary>The number of replicas that must be in sync for <c>acks=all</c>: <c>min.insync.replicas</c>, or all if there are
    /// fewer.</summary>
    public static int MinInSync(MetadataResponse.Partition partition, int configured) =>
        Math.Min(configured, partition.ReplicaNodes.Length);

    private static int CountInSync(
        MetadataResponse.Topic[] topics, Dictionary<string, int> minimum, Func<int, int, bool> isCounted) =>
        topics.Where(t => minimum.ContainsKey(t.Name!))
            .Sum(t => t.Partitions.Count(p => isCounted(p.IsrNodes.Length, MinInSync(p, minimum[t.Name!]))));
}
