using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.Oracle;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Does what the documentation asks of an operator when records are lost: it accepts the loss, and aborts the transactions that
/// hang because of it. It accepts only reports that the oracle confirms, so a wrong one keeps the cluster from recovering.</summary>
internal sealed class Operator(ClusterClient cluster, Recorder recorder, StorageOracle oracle)
{
    /// <summary>Far longer than the timeout of the tellers' transactions.</summary>
    private static readonly TimeSpan HangingAfter = TimeSpan.FromSeconds(30);

    /// <summary>When each open transaction was first seen, by its first offset.</summary>
    private readonly Dictionary<(TopicPartition Partition, Offset Start), TimeSpan> _openSince = [];

    /// <summary>Why the operator has rejected a report at its last check, or null.</summary>
    public string? Objection { get; private set; }

    /// <summary>True if the operator does not wait for the eligible replicas of the main topic.</summary>
    public bool ForcesElections { get; init; }

    public async Task RunAsync()
    {
        while (true)
        {
            await cluster.PauseAsync(3);
            await Requests.TryAsync(AcceptLossesAsync);
            if (ForcesElections && recorder.HasBegun) await Requests.TryAsync(ForceElectionsAsync);
            if (!recorder.IsEnding) continue;
            foreach (var topic in oracle.Metadata.Topics.Values.Where(topic => MayHang(topic.Name)))
                foreach (var partition in topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Index)))
                    if (oracle.LedgerOf(partition) is { HasOpenTransactions: true } or { HasLostMarker: true })
                        await Requests.TryAsync(() => AbortHangingAsync(partition));
        }
    }

    private static bool NeedsDecision(DescribeHealthResponse.Partition report) => report.Losses.Length > 0 || report.Faults.Any(
        fault => !fault.IsAccepted && (ReplicaFaultKind)fault.Kind is ReplicaFaultKind.Unrepairable or ReplicaFaultKind.Diverged);

    /// <summary>The source decides the transactions of a mirrored topic.</summary>
    private bool MayHang(string topic) => recorder.HasLost(topic) && oracle.Metadata.MirrorOf(topic) is null;

    private async Task<bool> AcceptLossesAsync()
    {
        var health = await cluster.AskAnyAsync(new DescribeHealthRequest(Topics: null), 0);
        // Like the command without --allow-offline, it waits for the replicas that are down.
        var verdicts = health.Partitions.Where(report => NeedsDecision(report) && report.Down.Length == 0)
            .Select(report => (Report: report, Objection: oracle.Objection(report))).ToList();
        Objection = verdicts.Select(verdict => verdict.Objection).FirstOrDefault(objection => objection is not null);
        foreach (var (report, _) in verdicts.Where(verdict => verdict.Objection is null))
        {
            var response = await cluster.AskAnyAsync(new AcceptDataLossRequest([new(report.Topic, report.Index)], Requests.TimeoutMs), 0);
            cluster.Say($"operator: {response.ErrorCode} for accepting the loss in {report.Topic}-{report.Index}");
        }
        return true;
    }

    private async Task<bool> ForceElectionsAsync()
    {
        var partitions = oracle.Metadata.Topic(ClusterRun.Topic)?.Partitions ?? [];
        int[] leaderless = [.. partitions.Where(partition => partition.Leader.IsNone).Select(partition => partition.Index)];
        if (leaderless.Length == 0) return true;
        ElectLeadersRequest.Topic[]? topics = cluster.Node.Random.Next(3) == 0 ? null : [new(ClusterRun.Topic, leaderless)];
        var response = await cluster.AskAnyAsync(new ElectLeadersRequest(ElectLeadersRequest.Unclean, topics, Requests.TimeoutMs), 2);
        cluster.Say($"operator: {response.ErrorCode} for an unclean election in {(topics is null ? "all topics" : ClusterRun.Topic)}");
        return true;
    }

    private async Task<bool> AbortHangingAsync(TopicPartition partition)
    {
        using var link = await cluster.ConnectToLeaderAsync(partition);
        TransactionTopic[] topics = [new(partition.Topic, [partition.Partition])];
        var described = (await link.AskAsync(new DescribeProducersRequest(topics), 0, Requests.MaxWait)).Topics[0].Partitions[0];
        foreach (var producer in described.ActiveProducers.Where(producer => !producer.OpenTransaction.IsNone))
        {
            var now = cluster.Node.World.Now;
            _openSince.TryAdd((partition, producer.OpenTransaction), now);
            if (now - _openSince[(partition, producer.OpenTransaction)] < HangingAfter) continue;
            var marker = new WriteTxnMarkersRequest.Marker(
                producer.ProducerId, (short)producer.ProducerEpoch, Commits: false, topics, Math.Max(producer.CoordinatorEpoch, 0));
            var response = await link.AskAsync(new WriteTxnMarkersRequest([marker]), 1, Requests.MaxWait);
            var error = response.Markers[0].Topics[0].Partitions[0].ErrorCode;
            cluster.Say($"operator: {error} for aborting the transaction at offset {producer.OpenTransaction} of {partition}");
        }
        return true;
    }
}
