using System.Runtime.CompilerServices;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Controller;

public class VersionRulesTests
{
    [Fact]
    public void Every_event_has_a_supported_level() =>
        Assert.All(OneOfEach<MetadataEvent>(), e => Assert.True(MetadataVersions.Supported.Contains(VersionGate.LevelOf(e))));

    [Fact]
    public void Every_command_passes_the_gate_at_the_highest_level() => Assert.All(
        OneOfEach<ControllerCommand>().Where(command => command is not ControllerCommand.RaiseMetadataVersion),
        command => Assert.Null(VersionGate.Refusal(Clusters.Of(1).Image, command)));

    [Fact]
    public void A_cluster_below_the_supported_levels_admits_this_release_only_after_its_migration()
    {
        var cluster = Clusters.Of(3, versions: MetadataVersions.Unreported);
        var result = VersionRules.Admits(cluster.Image, MetadataVersions.Supported);
        Assert.Equal(ErrorCode.UnsupportedVersion, result.Error);
        Assert.Contains("Stop all brokers, and then start them with the new release", result.Message, StringComparison.Ordinal);

        Assert.True(Raise(cluster, MetadataVersions.Supported.Max).IsOk);
        Assert.True(VersionRules.Admits(cluster.Image, MetadataVersions.Supported).IsOk);
    }

    [Fact]
    public void A_new_cluster_has_the_highest_level_of_its_first_broker()
    {
        Assert.Equal(MetadataVersions.Supported.Max, Clusters.Of(1).Image.MetadataVersion);
        Assert.Equal(MetadataVersion.Unversioned, Clusters.Of(1, versions: MetadataVersions.Unreported).Image.MetadataVersion);
    }

    [Fact]
    public void The_level_rises_only_by_a_command_and_when_all_brokers_support_it()
    {
        var cluster = Clusters.Of(3, versions: new(MetadataVersion.V7, MetadataVersion.V7));
        cluster.Change(2, BrokerChange.Fence);
        cluster.Versions = MetadataVersions.Supported;
        cluster.Register(0);
        Assert.Contains("broker 1 supports 7, broker 2 (not running) supports 7", Raise(cluster).Message, StringComparison.Ordinal);

        cluster.Register(2);
        Assert.Equal(ErrorCode.InvalidUpdateVersion, Raise(cluster).Error);
        cluster.Change(1, BrokerChange.Fence);
        cluster.Register(1);
        Assert.True(Raise(cluster, validateOnly: true).IsOk);
        Assert.False(cluster.Image.Allows(MetadataVersion.V8));

        Assert.True(Raise(cluster).IsOk);
        Assert.True(cluster.Image.Allows(MetadataVersion.V8));
        Assert.True(Raise(cluster).IsOk);
    }

    [Theory]
    [InlineData(1, "can't be lowered")]
    [InlineData(99, "not 99")]
    public void A_lower_or_unknown_level_is_refused(short level, string reason) =>
        Assert.Contains(reason, Raise(Clusters.Of(1), (MetadataVersion)level).Message, StringComparison.Ordinal);

    [Fact]
    public void A_broker_that_does_not_support_the_level_is_refused_and_replaces_no_registration()
    {
        var cluster = Clusters.Of(2);
        var before = cluster.Image;
        cluster.Versions = MetadataVersions.Unreported;
        var answer = (ControllerCommand.RegisterBroker.Answer)cluster.Do(
            new ControllerCommand.RegisterBroker(new(1), Clusters.Endpoints, null, "c"));
        Assert.Equal(ErrorCode.UnsupportedVersion, answer.Result.Error);
        Assert.Same(before, cluster.Image);
    }

    [Fact]
    public void An_upgrade_from_the_last_release_is_finalized_by_raising_the_level()
    {
        var cluster = Clusters.Of(2, versions: new(MetadataVersion.V7, MetadataVersion.V7));
        cluster.Versions = MetadataVersions.Supported;
        foreach (var id in (int[])[0, 1])
        {
            Assert.Equal(ErrorCode.InvalidUpdateVersion, Raise(cluster, MetadataVersion.V8).Error);
            cluster.Change(id, BrokerChange.Fence);
            cluster.Register(id);
        }

        Assert.False(cluster.Image.Allows(MetadataVersion.V8));
        Assert.True(Raise(cluster, MetadataVersion.V8).IsOk);
        Assert.True(cluster.Image.Allows(MetadataVersion.V8));
    }

    private static ApiResult Raise(Clusters cluster, MetadataVersion level = MetadataVersion.V8, bool validateOnly = false) =>
        ((ControllerCommand.RaiseMetadataVersion.Answer)cluster.Do(new ControllerCommand.RaiseMetadataVersion(level, validateOnly)))
            .Result;

    private static IEnumerable<T> OneOfEach<T>() => typeof(T).Assembly.GetTypes().Where(t => t.IsSubclassOf(typeof(T)) && !t.IsAbstract)
        .Select(t => (T)RuntimeHelpers.GetUninitializedObject(t));
}
