using System.Runtime.CompilerServices;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Controller;

public class VersionRulesTests
{
    /// <summary>What the release with level 1 can read. These lists never grow.</summary>
    private static readonly string[] FirstEvents =
    [
        "ClusterCreated", "BrokerRegistered", "BrokerChanged", "BrokerUnregistered", "TopicCreated", "PartitionsAdded", "PartitionsChanged",
        "UncleanElection", "RecordsLost", "TopicDeleted", "ConfigChanged", "CredentialChanged", "AclCreated", "AclDeleted",
        "ProducerIdsAllocated",
    ];

    private static readonly string[] FirstCommands =
    [
        "RegisterBroker", "ChangeBroker", "DecommissionBroker", "UnregisterBroker", "CreateTopics", "DeleteTopics", "CreatePartitions",
        "ChangeConfigs", "AlterCredentials", "CreateAcls", "DeleteAcls", "AlterPartition", "ReportReplicas", "ElectLeaders",
        "AlterReassignments", "AllocateProducerIds",
    ];

    [Fact]
    public void Each_event_that_the_first_release_lacks_needs_a_higher_level() => Assert.All(
        OneOfEach<MetadataEvent>().Where(e => e is not MetadataEvent.MetadataVersionRaised),
        e => Assert.Equal(FirstEvents.Contains(e.GetType().Name), VersionGate.LevelOf(e) == MetadataVersion.V1));

    [Fact]
    public void Each_command_passes_the_gate_and_those_of_the_first_release_are_never_refused()
    {
        var image = Clusters.Of(1, versions: MetadataVersions.Unreported).Image;
        foreach (var uninitialized in OneOfEach<ControllerCommand>())
        {
            var command = uninitialized is ControllerCommand.AcceptDataLoss ? new ControllerCommand.AcceptDataLoss([]) : uninitialized;
            var refusal = VersionGate.Refusal(image, command);
            if (FirstCommands.Contains(command.GetType().Name)) Assert.Null(refusal);
            else if (command is ControllerCommand.ChangeRoutes) Assert.IsType<RoutesResponse>(refusal);
            else if (refusal is not null) Assert.Equal(command.GetType(), refusal.GetType().DeclaringType);
        }
    }

    [Fact]
    public void A_cluster_with_an_older_broker_has_only_events_that_it_can_read() => Prop.ForAll(AnyCommands.All.ToArbitrary(), commands =>
    {
        var cluster = Clusters.Of(3, versions: MetadataVersions.Unreported);
        cluster.Register(9); // No command names this broker.
        cluster.Versions = MetadataVersions.Supported;
        foreach (var command in commands) cluster.Do(AnyCommands.Now(command, cluster.Image));
        Assert.All(cluster.Events.Concat(ClusterSnapshot.Of(cluster.State).Events), e => Assert.Contains(e.GetType().Name, FirstEvents));
    }).Check(Runs.Of(50));

    [Fact]
    public void A_new_cluster_has_the_highest_level_of_its_first_broker()
    {
        Assert.Equal(MetadataVersions.Supported.Max, Clusters.Of(1).Image.MetadataVersion);
        Assert.Equal(MetadataVersion.V1, Clusters.Of(1, versions: MetadataVersions.Unreported).Image.MetadataVersion);
    }

    [Fact]
    public void The_level_rises_only_by_a_command_and_when_all_brokers_support_it()
    {
        var cluster = Clusters.Of(3, versions: MetadataVersions.Unreported);
        cluster.Change(2, BrokerChange.Fence);
        cluster.Versions = MetadataVersions.Supported;
        cluster.Register(0);
        Assert.Contains("broker 1 supports 1, broker 2 (not running) supports 1", Raise(cluster).Message, StringComparison.Ordinal);

        cluster.Register(2);
        cluster.Do(new ControllerCommand.RecordVersions(new BrokerId(1), Epoch: 7, MetadataVersions.Supported));
        Assert.Equal(ErrorCode.InvalidUpdateVersion, Raise(cluster).Error);
        cluster.Do(new ControllerCommand.RecordVersions(new BrokerId(1), Epoch: 1, MetadataVersions.Supported));
        Assert.True(Raise(cluster, validateOnly: true).IsOk);
        var refusal = VersionGate.Needs(cluster.Image, MetadataVersion.V2, "That");
        Assert.Contains("actorbroker cluster upgrade", refusal.Message, StringComparison.Ordinal);

        Assert.True(Raise(cluster).IsOk);
        Assert.True(VersionGate.Needs(cluster.Image, MetadataVersion.V2, "That").IsOk);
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

    private static ApiResult Raise(Clusters cluster, MetadataVersion level = MetadataVersion.V2, bool validateOnly = false) =>
        ((ControllerCommand.RaiseMetadataVersion.Answer)cluster.Do(new ControllerCommand.RaiseMetadataVersion(level, validateOnly)))
            .Result;

    private static IEnumerable<T> OneOfEach<T>() => typeof(T).Assembly.GetTypes().Where(t => t.IsSubclassOf(typeof(T)) && !t.IsAbstract)
        .Select(t => (T)RuntimeHelpers.GetUninitializedObject(t));
}
