using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Unit.Server.Commands;

/// <summary>The problems that <c>cluster status</c> reports, and the solutions that it names.</summary>
public sealed class ClusterHealthTests
{
    private static readonly BrokerId One = new(1), Two = new(2), Three = new(3);

    [Fact]
    public void A_cluster_with_all_replicas_in_sync_has_no_problems() =>
        Assert.Empty(Health(controller: One, silent: [], leader: One, isr: [One, Two, Three]).Problems);

    [Fact]
    public void Without_a_controller_the_brokers_to_start_are_named()
    {
        var health = Health(controller: BrokerId.None, silent: [Two, Three], leader: BrokerId.None, isr: [One, Two, Three]);
        Assert.Equal([2, 3], health.UnreachableBrokers);
        Assert.Contains("start the unreachable brokers (2, 3)", Assert.Single(health.Problems), StringComparison.Ordinal);
        Assert.Contains("Brokers: 3, unreachable: 2,3", health.Lines());
    }

    [Fact]
    public void If_the_only_eligible_leader_is_down_its_broker_and_the_unclean_election_are_named()
    {
        var health = Health(controller: One, silent: [Three], leader: BrokerId.None, isr: [], elr: [Three]);
        Assert.Contains(health.Problems, p => p.Contains("orders-0 has no leader: restart broker 3", StringComparison.Ordinal)
            && p.EndsWith("elect-leaders --election-type unclean --topic orders --partition 0", StringComparison.Ordinal));
    }

    [Fact]
    public void No_replica_is_called_complete_if_none_is_in_sync_or_eligible()
    {
        var health = Health(controller: One, silent: [One, Two, Three], leader: BrokerId.None, isr: []);
        var advice = Assert.Single(health.Problems, problem => problem.Contains("orders-0", StringComparison.Ordinal));
        Assert.Contains("no replica is known to have all committed records", advice, StringComparison.Ordinal);
        Assert.Contains("Start the offline brokers (1, 2, 3)", advice, StringComparison.Ordinal);
    }

    [Fact]
    public void A_partition_with_fewer_replicas_than_the_minimum_is_healthy_when_all_are_in_sync() =>
        Assert.Empty(Health(controller: One, silent: [], leader: One, isr: [One, Two, Three], minimum: 4).Problems);

    [Fact]
    public void A_partition_that_waits_for_a_log_comparison_gets_only_that_advice()
    {
        var report = new HealthReport([new("orders", 0, BrokerId.None, [One, Two, Three], [Three], [Three], [], [])], []);
        var health = Health(controller: One, silent: [Three], leader: BrokerId.None, isr: [], report: report);
        var advice = Assert.Single(health.Problems, problem => problem.Contains("orders-0", StringComparison.Ordinal));
        Assert.Contains("is waiting for broker 3", advice, StringComparison.Ordinal);
    }

    private static ClusterHealth Health(
        BrokerId controller, BrokerId[] silent, BrokerId leader, BrokerId[] isr, BrokerId[]? elr = null, int minimum = 1,
        HealthReport? report = null)
    {
        BrokerId[] replicas = [One, Two, Three];
        var cluster = new DescribeClusterResponse
        {
            ClusterId = "c",
            ControllerId = controller,
            Brokers = [.. replicas.Select(b => new DescribeClusterResponse.Broker(b, "h", 9092, null))],
        };
        var topic = new MetadataResponse.Topic
        {
            Name = "orders",
            Partitions = [new() { LeaderId = leader, ReplicaNodes = replicas, IsrNodes = isr }],
        };
        var details = new DescribeTopicPartitionsResponse.Partition
        {
            LeaderId = leader,
            ReplicaNodes = replicas,
            IsrNodes = isr,
            EligibleLeaderReplicas = elr,
            OfflineReplicas = silent,
        };
        return ClusterHealth.Of(
            cluster, silent, [topic], [], new() { ["orders"] = minimum }, new() { [new("orders", 0)] = details }, report: report);
    }
}
