using ActorBroker.Core.Backups;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Unit.Core.Controller;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Tests.Unit.Core.Backups;

public class BackupRulesTests
{
    private static readonly BackupImage Requested = new(new(9), "b", "s3://bucket/prod", -1, -1, -1);

    private readonly Clusters _cluster = Clusters.Of(3);

    [Fact]
    public void A_cut_reads_the_schema_registry_last_so_that_it_has_the_schemas_of_all_records()
    {
        var cluster = Clusters.Of(1);
        foreach (var topic in (string[])["A", "_schemas", "a"]) cluster.Create(topic);
        Assert.Equal(
            ["A a", "_schemas"],
            CutRules.Stages(cluster.Image, "_schemas").Select(stage => string.Join(' ', stage.Select(topic => topic.Name))));
    }

    [Fact]
    public void A_cluster_whose_upgrade_is_not_finalized_has_no_backups()
    {
        var cluster = Clusters.Of(1, versions: new(MetadataVersion.V7, MetadataVersion.V7));
        var answer = (BackupCommand.Answer)cluster.Do(new ChangeBackup(BackupOperation.Create, Requested));
        Assert.Equal(ErrorCode.UnsupportedVersion, answer.Result.Error);
    }

    [Fact]
    public void A_creation_can_be_retried_and_an_update_keeps_the_other_settings()
    {
        Assert.True(Do(new ChangeBackup(BackupOperation.Create, Requested)).IsOk);
        Assert.True(Do(new ChangeBackup(BackupOperation.Create, Requested with { Id = new(10) })).IsOk);
        Assert.Equal(ErrorCode.DuplicateResource, Do(new ChangeBackup(BackupOperation.Create, Requested with { IntervalMs = 9000 })).Error);

        Assert.True(Do(new ChangeBackup(BackupOperation.Update, Requested with { Url = "", BytesPerSecond = 4096 })).IsOk);

        var expected = Requested with { IntervalMs = 60_000, RetentionMs = BackupRules.DefaultRetentionMs, BytesPerSecond = 4096 };
        Assert.Equal(expected, _cluster.Image.Backups["b"]);
        Assert.Equal(expected, ClusterSnapshot.Of(ClusterState.Empty with { Image = _cluster.Image }).Restore().Image.Backups["b"]);
    }

    [Theory]
    [InlineData(10, -1, -1, "The interval must be")]
    [InlineData(-1, 1000, -1, "at least as long as the interval")]
    [InlineData(1000, -1, -1, "at most 100000 recovery points")]
    [InlineData(-1, -1, 1, "The throttle must be")]
    public void Invalid_settings_are_rejected(long intervalMs, long retentionMs, long bytesPerSecond, string reason)
    {
        var backup = Requested with { IntervalMs = intervalMs, RetentionMs = retentionMs, BytesPerSecond = bytesPerSecond };
        Assert.Contains(reason, Do(new ChangeBackup(BackupOperation.Create, backup)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_coordinator_that_has_been_fenced_is_no_longer_confirmed()
    {
        Do(new ChangeBackup(BackupOperation.Create, Requested));
        var confirm = new ConfirmBackup(_cluster.Image.Backups["b"], BackupRules.CoordinatorOf(_cluster.Image));
        Assert.True(Do(confirm).IsOk);

        _cluster.Change(confirm.Coordinator.Value, BrokerChange.Fence);

        Assert.False(Do(confirm).IsOk);
    }

    private ApiResult Do(BackupCommand command) => ((BackupCommand.Answer)_cluster.Do(command)).Result;
}
