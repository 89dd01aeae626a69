using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Tests.Controller;

/// <summary>Nodes with <c>process.roles=controller</c>, which register without endpoints.</summary>
public class OnlyControllerTests
{
    [Fact]
    public void It_gets_no_replicas()
    {
        var cluster = Clusters.Of(1);
        Assert.Equal(ErrorCode.None, Register(cluster, 7));
        Assert.True(cluster.Create(cluster.New("t", partitions: 4, replicas: 1)).Verdict.IsOk);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, cluster.Create(cluster.New("u", replicas: 2)).Verdict.Error);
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
    public void A_cluster_of_the_last_release_admits_none() =>
        Assert.Equal(ErrorCode.UnsupportedVersion, Register(Clusters.Of(1, versions: MetadataVersions.Unreported), 7));

    private static ErrorCode Register(Clusters cluster, int id) =>
        ((ControllerCommand.RegisterBroker.Answer)cluster.Do(new ControllerCommand.RegisterBroker(new(id), [], null, "c"))).Verdict.Error;
}
