using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Unit.Core.Controller;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Tests.Unit.Core.Mirroring;

public class MirrorRulesTests
{
    private static readonly ImmutableSortedDictionary<string, string> Options =
        ImmutableSortedDictionary<string, string>.Empty.Add("bootstrap.servers", "h:1").Add("topics", ".*");

    private static readonly MirrorImage Mirror = new(new(900), "m", "source", Revision: 0, MirrorState.Running, Options);

    private readonly Clusters _cluster = Clusters.Of(3);
    private UInt128 _ids = 1000;

    public MirrorRulesTests()
    {
        Assert.True(Do(new CreateMirror(Mirror, [], ValidateOnly: false)).IsOk);
        Assert.True(Sync("t").IsOk);
    }

    private MirrorToken Token => MirrorToken.Of(_cluster.Image.Mirrors.Mirror("m")!);

    [Fact]
    public void A_cluster_whose_upgrade_is_not_finalized_has_no_mirrors()
    {
        var cluster = Clusters.Of(1, versions: new(MetadataVersion.V7, MetadataVersion.V7));
        var answer = (MirrorCommand.Answer)cluster.Do(new CreateMirror(Mirror, [], ValidateOnly: false));
        Assert.Equal(ErrorCode.UnsupportedVersion, answer.Result.Error);
    }

    [Theory]
    [InlineData("topics", "(", "Invalid regular expression")]
    [InlineData("topic", "t", "Unknown mirror option 'topic'")]
    [InlineData("throttle.bytes.per.second", "fast", "Invalid value 'fast'")]
    [InlineData("bootstrap.servers", null, "Missing value")]
    [InlineData("adopt.existing.topics", "true", "applies only when a mirror is created")]
    public void An_invalid_update_is_rejected(string key, string? value, string reason)
    {
        var changes = ImmutableSortedDictionary<string, string?>.Empty.Add(key, value);
        Assert.Contains(reason, Do(new ChangeMirror(MirrorOperation.Update, "m", changes, [], false)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_update_cannot_send_the_stored_password_to_another_host()
    {
        var password = ImmutableSortedDictionary<string, string?>.Empty.Add("sasl.password", "secret");
        Assert.True(Do(new ChangeMirror(MirrorOperation.Update, "m", password, [], false)).IsOk);

        var host = ImmutableSortedDictionary<string, string?>.Empty.Add("bootstrap.servers", "other:1");

        Assert.Equal(ErrorCode.InvalidConfig, Do(new ChangeMirror(MirrorOperation.Update, "m", host, [], false)).Error);
        Assert.True(Do(new ChangeMirror(MirrorOperation.Update, "m", host.AddRange(password), [], false)).IsOk);
    }

    [Fact]
    public void The_acls_of_subjects_never_apply_to_a_registry_that_is_not_mirrored()
    {
        Acl all = new(AclResourceType.Subject, "*", AclPatternType.Literal, "User:a", "*", AclOperation.All, AclPermission.Allow);
        Assert.Empty(AclSelection.Changes(_cluster.Image, Mirror, new HashSet<string> { "t" }, "_schemas", [all], new()).Created);
        Assert.Single(AclSelection.Changes(_cluster.Image, Mirror, new HashSet<string> { "t" }, "t", [all], new()).Created);
    }

    [Fact]
    public void A_registry_topic_with_another_name_needs_a_setting() => Assert.Contains(
        "schema.registry.topic=ids", CopiedRegistry.WarningFor(_cluster.Image, "_schemas", "ids", new(1), isSelected: true),
        StringComparison.Ordinal);

    [Fact]
    public void A_wildcard_is_narrowed_if_it_would_grant_access_to_a_local_topic()
    {
        Acl all = new(AclResourceType.Topic, "*", AclPatternType.Literal, "User:a", "*", AclOperation.Read, AclPermission.Allow);
        Assert.Equal([all], AclSelection.Changes(_cluster.Image, Mirror, new HashSet<string> { "t" }, "_schemas", [all], new()).Created);

        var withLocal = _cluster.Image.Apply(new MetadataEvent.TopicCreated(_cluster.Image.Topic("t")! with { Name = "own", Id = new(7) }));

        var (created, _) = AclSelection.Changes(withLocal, Mirror, new HashSet<string> { "t" }, "_schemas", [all], new());
        Assert.Equal([all with { ResourceName = "t" }], created);
    }

    [Fact]
    public void A_topic_is_promoted_only_when_each_leader_has_sealed_its_log()
    {
        Assert.False(Report(0, MirroredPartition.New with { IsSealed = true }).IsOk);
        Change(MirrorOperation.Promote);
        Assert.Equal(MirrorPhase.Draining, PhaseOf("t"));
        Assert.True(Do(new SealMirroredTopics(Token, [IdOf("t")], EndsMirror: true, NowMs: 0)).IsOk);

        Assert.True(Report(0, MirroredPartition.New with { IsSealed = true }).IsOk);
        Assert.False(Report(1, MirroredPartition.New with { IsSealed = true }, epochsBehind: 1).IsOk);
        Assert.Equal(MirrorPhase.Sealing, PhaseOf("t"));
        Assert.True(Report(1, MirroredPartition.New with { IsSealed = true }).IsOk);

        Assert.Equal(MirrorPhase.Promoted, PhaseOf("t"));
        Assert.False(Sync("new").IsOk);
        Assert.True(Change(MirrorOperation.Delete).IsOk);
        Assert.Equal(new(76), ClusterSnapshot.Of(_cluster.State).Restore().Image.Mirrors.OriginOf(IdOf("t")));
    }

    [Fact]
    public void A_decision_from_before_a_cancellation_does_not_complete_the_next_promotion()
    {
        Change(MirrorOperation.Promote);
        var stale = new SealMirroredTopics(Token, [IdOf("t")], EndsMirror: true, NowMs: 0);
        Change(MirrorOperation.Resume);
        Change(MirrorOperation.Promote);

        Assert.False(Do(stale).IsOk);
        Assert.Equal(MirrorPhase.Draining, PhaseOf("t"));
    }

    [Theory]
    [InlineData]
    [InlineData("t")]
    public void A_stale_coordinator_cannot_remove_the_binding_of_a_promoted_topic(params string[] promoted)
    {
        var binding = BindingImage.Of(new Binding("t"));
        var removal = new RemoveMirroredBinding(Token, "x", binding);
        Assert.True(_cluster.Route(AnyRoutes.Fanout("x")).IsOk);
        Assert.True(_cluster.Route(new Bind("x", binding)).IsOk);
        Assert.True(Do(removal).IsOk);
        Assert.Empty(_cluster.Image.Exchange("x")!.Bindings);
        Assert.True(_cluster.Route(new Bind("x", binding)).IsOk);

        var noOptions = ImmutableSortedDictionary<string, string?>.Empty;
        Assert.True(Do(new ChangeMirror(MirrorOperation.ForcePromote, "m", noOptions, [.. promoted], ValidateOnly: false)).IsOk);

        Assert.False(Do(removal).IsOk);
        Assert.Single(_cluster.Image.Exchange("x")!.Bindings);
    }

    [Fact]
    public void A_mirror_is_not_promoted_without_a_topic_that_has_just_appeared()
    {
        Change(MirrorOperation.Promote);
        Sync("new");

        Assert.False(Do(new SealMirroredTopics(Token, [IdOf("t")], EndsMirror: true, NowMs: 0)).IsOk);
        Assert.Equal((MirrorPhase.Draining, MirrorPhase.Draining), (PhaseOf("t"), PhaseOf("new")));
    }

    [Fact]
    public void Resuming_does_not_clear_the_divergence_of_a_compacted_topic()
    {
        Sync("t", ("cleanup.policy", "compact"));
        Report(0, MirroredPartition.New with { Fault = new(MirrorFaultKind.Diverged, new(3), new(4)) });
        Report(1, MirroredPartition.New with { Fault = new(MirrorFaultKind.Expired, new(3), new(4)) });

        Change(MirrorOperation.Resume);

        Assert.Equal([true, false], _cluster.Image.Mirrors.PartitionsOf(IdOf("t")).Values.Select(each => each.Fault is not null));
        Assert.False(Change(MirrorOperation.Promote).IsOk);
        Assert.True(Change(MirrorOperation.ForcePromote).IsOk);
    }

    [Fact]
    public void A_sync_removes_the_configs_that_the_source_has_removed_but_keeps_a_reassignment_throttle()
    {
        Sync("t", ("segment.ms", "5"));
        var throttle = new ConfigEdit("leader.replication.throttled.replicas", ConfigOperation.Set, "*");
        Assert.True(_cluster.Configure(ConfigResource.Topic("t"), replace: false, throttle).IsOk);

        Sync("t", ("retention.ms", "7"));

        Assert.Equal([throttle.Key, "retention.ms"], _cluster.Image.ConfigsOf(ConfigResource.Topic("t")).Keys);
    }

    [Fact]
    public void A_snapshot_restores_mirrors_with_their_reports_and_ACLs()
    {
        var acl = new Acl(AclResourceType.Topic, "t", AclPatternType.Literal, "User:a", "*", AclOperation.Read, AclPermission.Allow);
        Do(new SyncMirroredAcls(Token, [acl], []));
        Report(1, new(IsStarted: true, IsSealed: false, new(MirrorFaultKind.Expired, new(3), new(4))));

        var wire = new WireReader(WireWriter.ToBytes(ClusterSnapshot.Of(_cluster.State).Write).AsSpan());
        var restored = ClusterSnapshot.Read(ref wire).Restore().Image.Mirrors;

        var mirrors = _cluster.Image.Mirrors;
        Assert.Equal(Options, restored.Mirror("m")!.Options);
        Assert.Equal(mirrors.TopicsOf("m"), restored.TopicsOf("m"));
        Assert.Equal(mirrors.Partition(IdOf("t"), 1), restored.Partition(IdOf("t"), 1));
        Assert.Equal("m", restored.Acls[acl]);
    }

    private ApiResult Do(MirrorCommand command) => ((MirrorCommand.Answer)_cluster.Do(command)).Result;

    private ApiResult Change(MirrorOperation operation) =>
        Do(new ChangeMirror(operation, "m", ImmutableSortedDictionary<string, string?>.Empty, [], ValidateOnly: false));

    private ApiResult Sync(string topic, params (string Key, string Value)[] configs)
    {
        var source = new SourceTopic(
            topic, new(77), Origin: new(76), Partitions: 2, ReplicationFactor: 3, TopicRole.Plain,
            configs.ToImmutableSortedDictionary(c => c.Key, c => c.Value));
        return Do(new SyncMirroredTopic(Token, source, new(_ids++), NowMs: 0));
    }

    private ApiResult Report(int partition, MirroredPartition state, int epochsBehind = 0)
    {
        var epoch = new Epoch(_cluster.Partition("t", partition).LeaderEpoch.Value - epochsBehind);
        return Do(new ReportMirroredPartition(Token, IdOf("t"), partition, epoch, state));
    }

    private TopicId IdOf(string topic) => _cluster.Image.Topic(topic)!.Id;

    private MirrorPhase PhaseOf(string topic) => _cluster.Image.Mirrors.Topic(IdOf(topic))!.Phase;
}
