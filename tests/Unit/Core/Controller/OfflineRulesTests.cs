using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>One disk of a broker fails, and the broker continues with its other disks.</summary>
public sealed class OfflineRulesTests
{
    [Fact]
    public void Another_replica_in_sync_leads_a_partition_on_a_failed_disk()
    {
        var cluster = LeaderElectionTests.With("2");
        Assert.Equal(ErrorCode.None, cluster.Report(0, "t", isOffline: true));
        LeaderElectionTests.Expect(cluster, "[0,1,2] isr [1,2] elr [] leader 1 epoch 1");
        Assert.Equal("[0]", Clusters.Ids(cluster.Partition("t").Offline));
        Assert.True(cluster.Image.IsActive(new BrokerId(0)));
        // A repeated report does not change the metadata.
        var version = cluster.Image.Version;
        cluster.Report(0, "t", isOffline: true);
        Assert.Equal(version, cluster.Image.Version);
        Assert.Equal(ErrorCode.IneligibleReplica, cluster.Alter("t", 0, 1, 2));
    }

    [Fact]
    public void Without_another_complete_replica_the_one_on_the_failed_disk_leads_when_the_disk_works_again()
    {
        var cluster = LeaderElectionTests.With("1");
        cluster.Alter("t", 0);
        cluster.Report(0, "t", isOffline: true);
        LeaderElectionTests.Expect(cluster, "[0,1,2] isr [] elr [0] leader -1 epoch 1");
        // The broker is fenced and unfenced, and its disk still fails.
        cluster.Change(0, BrokerChange.Fence);
        cluster.Change(0, BrokerChange.Unfence);
        LeaderElectionTests.Expect(cluster, "[0,1,2] isr [] elr [0] leader -1 epoch 1");
        cluster.Report(0, "t", isOffline: false);
        LeaderElectionTests.Expect(cluster, "[0,1,2] isr [0] elr [] leader 0 epoch 2");
    }

    [Fact]
    public void Of_two_replicas_in_sync_whose_disks_fill_at_once_the_last_one_stays()
    {
        var cluster = LeaderElectionTests.With("1");
        cluster.Alter("t", 0, 1);
        cluster.Report(0, "t", isOffline: true, isOnlyFull: true);
        cluster.Report(1, "t", isOffline: true, isOnlyFull: true);
        LeaderElectionTests.Expect(cluster, "[0,1,2] isr [1] elr [] leader 1 epoch 1");
    }

    [Fact]
    public void After_a_registration_all_disks_count_as_working()
    {
        var cluster = LeaderElectionTests.With("1");
        cluster.Report(2, "t", isOffline: true);
        LeaderElectionTests.Expect(cluster, "[0,1,2] isr [0,1] elr [] leader 0 epoch 0");
        cluster.Register(2);
        Assert.Empty(cluster.Partition("t").Offline);
        Assert.Equal(ErrorCode.None, cluster.Alter("t", 0, 1, 2));
    }

    [Fact]
    public void An_unclean_election_does_not_choose_a_replica_on_a_failed_disk()
    {
        var cluster = LeaderElectionTests.With("1");
        cluster.Alter("t", 0);
        foreach (var id in new[] { 1, 2 }) cluster.Change(id, BrokerChange.Fence);
        cluster.Report(0, "t", isOffline: true);
        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, cluster.Elect(ElectionType.Unclean, "t"));
    }

    [Fact]
    public void After_a_move_away_from_a_failed_disk_no_replica_is_offline()
    {
        var cluster = LeaderElectionTests.With("1");
        cluster.Register(3);
        cluster.Report(0, "t", isOffline: true);
        Assert.Equal(ErrorCode.None, cluster.Move("t", 3, 1, 2));
        Assert.Equal(ErrorCode.None, cluster.Alter("t", 1, 2, 3));
        LeaderElectionTests.Expect(cluster, "[3,1,2] isr [3,1,2] elr [] leader 1 epoch 2");
        Assert.Empty(cluster.Partition("t").Offline);
    }

    [Fact]
    public void Records_lost_by_an_unclean_election_are_recorded()
    {
        var cluster = LeaderElectionTests.With("1");
        var lost = new LostRange(cluster.Image.Topic("t")!.Id, 0, new Epoch(2), new Offset(10), new Offset(12), new Offset(11));
        cluster.Do(new ControllerCommand.ReportReplicas(new BrokerId(0), 1, [], [lost]));
        var recorded = Assert.Single(cluster.Events.OfType<MetadataEvent.RecordsLost>());
        Assert.Equal(new MetadataEvent.RecordsLost(
            lost.Topic, 0, new BrokerId(0), new Epoch(2), new Offset(10), new Offset(12), new Offset(11)), recorded);
    }

    [Fact]
    public void A_report_of_an_earlier_process_is_refused()
    {
        var cluster = LeaderElectionTests.With("1");
        var old = new ControllerCommand.ReportReplicas(new BrokerId(0), 1, [new(cluster.Image.Topic("t")!.Id, 0, IsOffline: true)], []);
        cluster.Register(0);
        var answer = Assert.IsType<ControllerCommand.ReportReplicas.Answer>(cluster.Do(old));
        Assert.Equal(ErrorCode.StaleBrokerEpoch, answer.Error);
        Assert.Empty(cluster.Partition("t").Offline);
    }

    /// <summary>The disks of all replicas may become full at the same time, and each replica then reports itself.</summary>
    [Fact]
    public void A_partition_whose_replicas_are_all_offline_depends_on_the_last_one_in_sync()
    {
        var cluster = Clusters.Of(2);
        cluster.CreateOn("t", 0, 1);
        Assert.Empty(Needed());
        foreach (var broker in new[] { 0, 1 })
        {
            cluster.Report(broker, "t", isOffline: true);
            Assert.Equal([1], Needed());
        }
        cluster.Report(1, "t", isOffline: false);
        Assert.Equal(1, cluster.Partition("t").Leader.Value);

        int[] Needed() => [.. cluster.Partition("t").Replicas.Where(cluster.Partition("t").DependsOn).Select(r => r.Value)];
    }
}
