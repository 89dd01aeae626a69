using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>Nodes with <c>process.roles=controller</c>, which register without endpoints.</summary>
public class OnlyControllerTests
{
    private static readonly Dictionary<string, string> Defaults = new()
    {
        ["num.partitions"] = "1",
        ["default.replication.factor"] = "1",
        ["delete.topic.enable"] = "true",
        ["auto.leader.rebalance.enable"] = "false",
        ["auto.replica.rebalance.enable"] = "false",
        ["leader.imbalance.per.broker.percentage"] = "10",
        ["broker.session.timeout.ms"] = "2500",
        ["offsets.topic.replication.factor"] = "3",
        ["transaction.state.log.replication.factor"] = "3",
        ["transaction.state.log.min.isr"] = "2",
        ["share.coordinator.state.topic.replication.factor"] = "3",
        ["share.coordinator.state.topic.min.isr"] = "2",
    };

    [Fact]
    public void It_gets_no_replicas()
    {
        var cluster = Clusters.Of(1);
        Assert.Equal(ErrorCode.None, Register(cluster, 7));
        Assert.True(cluster.Create(cluster.New("t", partitions: 4, replicas: 1)).Result.IsOk);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, cluster.Create(cluster.New("u", replicas: 2)).Result.Error);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move("t", 7));
        Assert.False(cluster.Image.HasReplicas(new(7)));
        Assert.Single(BalanceRules.LoadOf(cluster.Image, leaving: []).Brokers);
    }

    [Fact]
    public void A_broker_with_replicas_keeps_its_role()
    {
        var cluster = Clusters.Of(2);
        cluster.CreateOn("t", 0);
        Assert.Equal((ErrorCode.InvalidRequest, ErrorCode.None), (Register(cluster, 0), Register(cluster, 1)));
    }

    [Fact]
    public void The_controller_applies_the_settings_that_only_the_brokers_have()
    {
        var cluster = OfBrokersWith(minInSync: [2, 2, 2]);
        Assert.Equal((4, 3), cluster.Create("t").Topic!.Partitions is var all ? (all.Length, all[0].Replicas.Length) : default);
        Assert.Equal(ErrorCode.TopicDeletionDisabled, cluster.Delete("t").Result.Error);
    }

    /// <summary>Without an eligible replica, the last leader would lead again also with an empty disk.</summary>
    [Theory]
    [InlineData(2, "[2]")]
    [InlineData(1, "[]")]
    public void The_lowest_minimum_of_the_brokers_decides_which_replicas_are_eligible(int ofOne, string eligible)
    {
        var cluster = OfBrokersWith(minInSync: [ofOne, 2, 2]);
        cluster.CreateOn("t", 0, 1, 2);
        cluster.Change(1, BrokerChange.Fence);
        cluster.Change(2, BrokerChange.Fence);
        Assert.Equal(eligible, Clusters.Ids(cluster.Partition("t").Elr));
    }

    [Theory]
    [InlineData(1, -1)]
    [InlineData(2, 1)]
    public void An_unclean_election_needs_the_setting_of_all_brokers(int brokersThatAllowIt, int leader)
    {
        var cluster = new Clusters { Policy = ControllerPolicy.From(SettingsWith(("min.insync.replicas", "1"))) };
        for (var id = 0; id < 2; id++)
            cluster.Do(new ControllerCommand.RegisterBroker(new(id), Clusters.Endpoints, null, "c")
            {
                Settings = id < brokersThatAllowIt ? [new(TopicPolicy.UncleanKey, "true")] : [],
            });
        for (var id = 0; id < 2; id++) cluster.Change(id, BrokerChange.Unfence);
        cluster.CreateOn("t", 0, 1);
        cluster.Change(1, BrokerChange.Fence);
        cluster.Change(0, BrokerChange.Fence);
        cluster.Change(1, BrokerChange.Unfence);
        cluster.ReportPosition(1, "t", end: 0, highWatermark: 0);
        Assert.Equal(leader, cluster.Partition("t").Leader.Value);
    }

    private static Clusters OfBrokersWith(int[] minInSync)
    {
        var cluster = new Clusters { Policy = ControllerPolicy.From(SettingsWith(("min.insync.replicas", "3"))) };
        foreach (var (id, minimum) in minInSync.Index())
            cluster.Do(new ControllerCommand.RegisterBroker(new(id), Clusters.Endpoints, null, "c")
            {
                Settings = SharedSettings.Of(SettingsWith(
                    ("min.insync.replicas", $"{minimum}"), ("num.partitions", "4"), ("default.replication.factor", "3"),
                    ("delete.topic.enable", "false"))),
            });
        return cluster;
    }

    private static BrokerSettings SettingsWith(params (string Key, string Value)[] keys) =>
        new(keys.ToImmutableDictionary(each => each.Key, each => each.Value), Clusters.DefaultPolicy.Settings.Defaults.SetItems(Defaults),
            _ => "");

    private static ErrorCode Register(Clusters cluster, int id) =>
        ((ControllerCommand.RegisterBroker.Answer)cluster.Do(new ControllerCommand.RegisterBroker(new(id), [], null, "c"))).Result.Error;
}
