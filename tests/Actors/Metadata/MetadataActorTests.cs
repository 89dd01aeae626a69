using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Metadata;
using ActorBroker.MetadataSync;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Regions;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Metadata;

/// <summary>The order in which replicas, the published image and subscribers receive a change.</summary>
public class MetadataActorTests() : TestKit(
    ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s").WithFallback(TestDispatchers.Config))
{
    private static readonly BrokerId Self0 = new(0);

    private readonly MetadataCache _cache = new();
    private readonly LocalReplicas _replicas = new();
    private readonly List<ReplicaPlan> _strays = [];
    private MetadataImage _image = MetadataImage.Empty;

    [Fact]
    public void An_image_is_published_when_its_replicas_have_answered()
    {
        var metadata = Start();
        Begin(metadata, With(Topic("t", 1, 2)));
        var first = ExpectMsg<Replica.Assign>();
        var second = ExpectMsg<Replica.Assign>();
        Assert.Equal(["t-0", "t-1"], new[] { first, second }.Select(a => a.Partition.ToString()).Order());
        metadata.Tell(new Replica.Assigned(first.Id));
        metadata.Tell(new MetadataActor.Subscribe(TestActor));
        Assert.Equal(0, ExpectMsg<MetadataImage>().Version);
        metadata.Tell(new Replica.Assigned(second.Id));
        Assert.Equal(2, ExpectMsg<MetadataImage>().Version);
        Assert.Equal(2, _cache.Current.Version);
        Assert.Single(_strays);
    }

    [Fact]
    public void Before_its_registration_a_broker_leads_no_partition()
    {
        var metadata = Start();
        Show(metadata, With(Topic("t", 1, 1)));
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Assert.Equal(0, _cache.Current.Version);
    }

    [Fact]
    public void The_registration_of_another_process_does_not_count()
    {
        Show(Start(), With(Topic("t", 1, 1)).Apply(
            new MetadataEvent.BrokerRegistered(new BrokerImage(Self0, 1, [], null) { Incarnation = 6 })));
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public void A_later_image_reaches_its_replicas_at_once_and_is_published_after_the_earlier_ones()
    {
        var metadata = Start();
        Begin(metadata, With(Topic("a", 1, 1)));
        var a = ExpectMsg<Replica.Assign>();
        Change(metadata, new MetadataEvent.TopicCreated(Topic("b", 2, 1)));
        var b = ExpectMsg<Replica.Assign>();
        metadata.Tell(new Replica.Assigned(b.Id));
        metadata.Tell(new MetadataActor.Subscribe(TestActor));
        Assert.Equal(0, ExpectMsg<MetadataImage>().Version);
        metadata.Tell(new Replica.Assigned(a.Id));
        Assert.Equal(3, ExpectMsg<MetadataImage>().Version);
    }

    [Fact]
    public void A_replica_gets_one_assignment_at_a_time_and_then_the_newest()
    {
        var metadata = Start();
        Begin(metadata, With(Topic("t", 1, 1)));
        var first = ExpectMsg<Replica.Assign>();
        foreach (var retention in new[] { "1", "2", "3" })
            Change(metadata, Configured(ConfigResource.Topic("t"), "retention.ms", retention));
        // The actor applies the images by a message to itself, which may be behind the first question, but not behind the second.
        for (var i = 0; i < 2; i++)
        {
            metadata.Tell(new Identify(null));
            ExpectMsg<ActorIdentity>();
        }
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        metadata.Tell(new Replica.Assigned(first.Id));
        Assert.Equal(3, ExpectMsg<Replica.Assign>().Log.RetentionMs);
        AwaitAssert(() => Assert.Equal(2, _cache.Current.Version));
        metadata.Tell(new Replica.Assigned(first.Id));
        AwaitAssert(() => Assert.Equal(5, _cache.Current.Version));
    }

    [Fact]
    public async Task A_replica_that_does_not_answer_holds_up_only_its_partition()
    {
        var metadata = Start(maxWait: TimeSpan.FromMilliseconds(20));
        for (var i = 0; i < 2; i++) _replicas.Add(new LocalReplica(new("t", i), new TopicId(1), TestActor, TopicRecordRules.Default));
        Begin(metadata, With(Topic("t", 1, 2)));
        var stuck = ExpectMsg<Replica.Assign>();
        var other = ExpectMsg<Replica.Assign>();
        metadata.Tell(new Replica.Assigned(other.Id));
        await _cache.WhenAtLeastAsync(2).WaitAsync(TimeSpan.FromSeconds(30));
        // The other one may have been late, too.
        AwaitAssert(() => Assert.Equal((BrokerId.None, Self0), (LeaderOf(stuck), LeaderOf(other))));
        Assert.False(_replicas.TryFind(stuck.Topic, stuck.Partition.Partition, out _));

        // Later images do not wait for this replica.
        Change(metadata, new MetadataEvent.TopicCreated(Topic("new", 2, 1)));
        metadata.Tell(new Replica.Assigned(ExpectMsg<Replica.Assign>().Id));
        await _cache.WhenAtLeastAsync(3).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(BrokerId.None, LeaderOf(stuck));

        metadata.Tell(new Replica.Assigned(stuck.Id));
        AwaitAssert(() => Assert.Equal(Self0, LeaderOf(stuck)));

        BrokerId LeaderOf(Replica.Assign replica)
        {
            Assert.Equal(_cache.Current.Partition(replica.Partition)!.Leader, _cache.Shown.Partition(replica.Partition)!.Leader);
            return _cache.Current.Partition(replica.Partition)!.Leader;
        }
    }

    /// <summary>After a pause of the process, the timer's message may be just before the replica's answer in the mailbox.</summary>
    [Fact]
    public async Task A_replica_whose_answer_arrives_after_it_was_given_up_serves_again()
    {
        var metadata = Start(maxWait: TimeSpan.FromMilliseconds(20));
        _replicas.Add(new LocalReplica(new("t", 0), new TopicId(1), TestActor, TopicRecordRules.Default));
        Begin(metadata, With(Topic("t", 1, 1)));
        var assign = ExpectMsg<Replica.Assign>();
        await _cache.WhenAtLeastAsync(2).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.False(_replicas.TryFind("t", 0, out _));
        metadata.Tell(new Replica.Assigned(assign.Id));
        AwaitAssert(() => Assert.Equal(Self0, _cache.Current.Partition(assign.Partition)!.Leader));
        Assert.True(_replicas.TryFind("t", 0, out _) && _replicas.TryFind(assign.Topic, 0, out _));
    }

    /// <summary>When the replicas get the new leader, they refuse the requests that wait. Their clients ask for the leader at once, and
    /// must not be sent to the old one.</summary>
    [Fact]
    public void New_leaders_are_shown_before_the_replicas_get_them()
    {
        var t = Topic("t", 1, 2);
        var other = new BrokerId(1);
        var metadata = Start();
        Begin(metadata, With(t));
        foreach (var replica in Assigned(2)) metadata.Tell(new Replica.Assigned(replica.Id));
        Change(metadata, Leads(other, epoch: 1));
        var first = Assigned(1).Single();
        Assert.Equal((Self0, other), (LeaderIn(_cache.Current), LeaderIn(_cache.Shown)));
        // Also after further changes, and after the replicas have applied the first change.
        Change(metadata, new MetadataEvent.TopicCreated(Topic("new", 2, 1)), Leads(Self0, epoch: 2));
        var created = Assigned(1).Single();
        Assert.Equal((Self0, Self0), (LeaderIn(_cache.Current), LeaderIn(_cache.Shown)));
        metadata.Tell(new Replica.Assigned(first.Id));
        var last = Assigned(1).Single();
        AwaitAssert(() => Assert.Equal((other, Self0), (LeaderIn(_cache.Current), LeaderIn(_cache.Shown))));
        Assert.Null(_cache.Shown.Topic("new"));
        foreach (var replica in new[] { created, last }) metadata.Tell(new Replica.Assigned(replica.Id));
        AwaitAssert(() => Assert.NotNull(_cache.Shown.Topic("new")));
        Assert.Same(_cache.Current, _cache.Shown);

        Replica.Assign[] Assigned(int count) => [.. Enumerable.Range(0, count).Select(_ => ExpectMsg<Replica.Assign>())];
        static BrokerId LeaderIn(MetadataImage image) => image.Topic("t")!.Partitions[0].Leader;
        MetadataEvent.PartitionsChanged Leads(BrokerId leader, int epoch) => new(t.Id,
            [t.Partitions[0] with { Leader = leader, LeaderEpoch = new(epoch), PartitionEpoch = epoch }]);
    }

    [Fact]
    public void A_topic_that_is_created_again_waits_until_the_old_one_has_released_its_folders()
    {
        var metadata = Start();
        Begin(metadata, With(Topic("t", 1, 1)));
        metadata.Tell(new Replica.Assigned(ExpectMsg<Replica.Assign>().Id));
        Change(metadata, new MetadataEvent.TopicDeleted(new TopicId(1)), new MetadataEvent.TopicCreated(Topic("t", 2, 1)));
        Assert.True(ExpectMsg<Replica.Stop>().Delete);
        metadata.Tell(new Replica.Assigned(new ReplicaId(new TopicId(1), 0))); // It was restarted, and answered its assignment once more.
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        metadata.Tell(new Replica.Stopped(new ReplicaId(new TopicId(1), 0)));
        Assert.Equal(new TopicId(2), ExpectMsg<Replica.Assign>().Topic);
    }

    [Fact]
    public void Configs_reach_only_the_replicas_of_their_topic()
    {
        var metadata = Start();
        Begin(metadata, With(Topic("a", 1, 1), Topic("b", 2, 1)));
        metadata.Tell(new Replica.Assigned(ExpectMsg<Replica.Assign>().Id));
        metadata.Tell(new Replica.Assigned(ExpectMsg<Replica.Assign>().Id));
        Change(metadata, Configured(ConfigResource.Topic("a"), "retention.ms", "77"));
        var changed = ExpectMsg<Replica.Assign>();
        Assert.Equal(("a", 77), (changed.Partition.Topic, changed.Log.RetentionMs));
        metadata.Tell(new Replica.Assigned(changed.Id));

        Change(metadata, Configured(ConfigResource.AllBrokers, "log.retention.ms", "88"));
        changed = ExpectMsg<Replica.Assign>();
        Assert.Equal(("b", 88), (changed.Partition.Topic, changed.Log.RetentionMs));
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public async Task Waiting_for_a_version_ends_when_it_is_published()
    {
        Assert.True(_cache.WhenAtLeastAsync(0).IsCompleted);
        var waiting = _cache.WhenAtLeastAsync(1);
        Assert.False(waiting.IsCompleted);
        Begin(Start(), With(Topic("t", 1, 0)));
        await waiting.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void When_the_broker_stops_all_replicas_close_and_none_is_started()
    {
        var metadata = Start();
        Begin(metadata, With(Topic("t", 1, 1)));
        metadata.Tell(new Replica.Assigned(ExpectMsg<Replica.Assign>().Id));
        metadata.Tell(MetadataActor.StopReplicas.Instance, TestActor);
        Assert.False(ExpectMsg<Replica.Stop>().Delete);
        Change(metadata, new MetadataEvent.TopicCreated(Topic("b", 2, 1)));
        metadata.Tell(new Replica.Stopped(new ReplicaId(new TopicId(1), 0)));
        ExpectMsg<MetadataActor.ReplicasStopped>();
        ExpectMsg("closed");
    }

    /// <summary>The broker stops while it waits for sharding's coordinator, which starts the replicas.</summary>
    [Fact]
    public void When_the_broker_stops_it_does_not_wait_for_replicas_that_have_not_started()
    {
        var region = new ToTest(TestActor) { IsWaiting = true };
        var metadata = Start(region);
        Begin(metadata, With(Topic("t", 1, 1)));
        ExpectMsg<Replica.Assign>();
        metadata.Tell(MetadataActor.StopReplicas.Instance, TestActor);
        ExpectMsg<MetadataActor.ReplicasStopped>();
    }

    /// <summary>When the cluster removes a node, Akka stops the node's region at once.</summary>
    [Fact]
    public void When_the_broker_stops_it_does_not_wait_for_a_region_that_has_ended()
    {
        var replicas = CreateTestProbe();
        var metadata = Start(new ToTest(replicas));
        Begin(metadata, With(Topic("t", 1, 1)));
        metadata.Tell(new Replica.Assigned(replicas.ExpectMsg<Replica.Assign>().Id));
        metadata.Tell(MetadataActor.StopReplicas.Instance, TestActor);
        replicas.ExpectMsg<Replica.Stop>();
        Sys.Stop(replicas);
        ExpectMsg<MetadataActor.ReplicasStopped>();
    }

    private IActorRef Start(ToTest? region = null, TimeSpan? maxWait = null) => Sys.ActorOf(MetadataActor.Props(new MetadataParts(
        Self0, 7, Reference.Settings, _cache, _replicas, region ?? new ToTest(TestActor), _strays.Add, NullLogger.Instance)
    {
        MaxWait = maxWait ?? TimeSpan.FromMinutes(5),
    }));

    /// <summary>Sends the image, and then the broker's registration as the next version.</summary>
    private void Begin(IActorRef metadata, MetadataImage image)
    {
        Show(metadata, image);
        Change(metadata, new MetadataEvent.BrokerRegistered(new BrokerImage(Self0, 1, [], null) { Incarnation = 7 }));
    }

    private void Show(IActorRef metadata, MetadataImage image) => metadata.Tell(new MetadataActor.Newest(_image = image));

    private void Change(IActorRef metadata, params MetadataEvent[] events) =>
        Show(metadata, events.Aggregate(_image, (image, change) => image.Apply(change)));

    private static MetadataImage With(params TopicImage[] topics) =>
        topics.Aggregate(MetadataImage.Empty, (image, topic) => image.Apply(new MetadataEvent.TopicCreated(topic)));

    private static TopicImage Topic(string name, UInt128 id, int partitions) =>
        new(name, new TopicId(id), [.. Enumerable.Range(0, partitions).Select(i => PartitionImage.New(i, [Self0]))]);

    private static MetadataEvent Configured(ConfigResource resource, string key, string value) =>
        new MetadataEvent.ConfigChanged(resource, ImmutableSortedDictionary<string, string?>.Empty.Add(key, value));

    /// <summary>Sends the test the messages to the replicas. Replicas that got one count as started.</summary>
    private sealed class ToTest(IActorRef test) : IReplicaRegion
    {
        private ImmutableHashSet<string> _running = [];

        /// <summary>Messages start no replica, because the region does not have the location of the shard yet.</summary>
        public bool IsWaiting { get; set; }

        public void Tell(ReplicaId replica, object message, IActorRef? sender)
        {
            if (!IsWaiting) _running = _running.Add(replica.ToString());
            test.Tell(message, sender);
        }

        public void AskRunning(IActorRef asker) =>
            asker.Tell(new CurrentShardRegionState([new ShardState("1", _running)], failed: []), ActorRefs.NoSender);

        public void Watch(IActorContext asker) => asker.Watch(test);

        public void Close() => test.Tell("closed");
    }
}
