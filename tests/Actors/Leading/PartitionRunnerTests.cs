using ActorBroker.Core.Metadata;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Leading;

public sealed class PartitionRunnerTests : TestKit
{
    private static readonly BrokerId Self = new(1), Other = new(2);
    private static readonly TopicId Topic = new(8);

    private readonly LocalReplicas _replicas = new();
    private readonly IActorRef _runner;

    public PartitionRunnerTests()
        : base("akka.test.single-expect-default = 60s")
    {
        var replicas = _replicas;
        var test = TestActor;
        _runner = Sys.ActorOf(Props.Create(() => new Runner(replicas, test)));
    }

    [Fact]
    public void A_run_lasts_for_one_leader_epoch()
    {
        Open();
        Lead(Self, epoch: 0);
        var first = ExpectRun(epoch: 0);
        Lead(Self, epoch: 0);
        Lead(Self, epoch: 1);
        var second = ExpectRun(epoch: 1);
        ExpectEnd(first);
        Lead(Other, epoch: 2);
        ExpectEnd(second);
    }

    [Fact]
    public void A_run_waits_for_its_replica_and_begins_again_with_the_replicas_next_actor()
    {
        Lead(Self, epoch: 0);
        var replica = Open();
        var first = ExpectRun(epoch: 0);
        var next = Open();
        Sys.Stop(replica);
        Assert.Equal(next, ExpectMsg<(Leadership Leadership, IActorRef Actor)>().Leadership.Log.Actor);
        ExpectEnd(first);
    }

    [Fact]
    public void An_actor_that_fails_is_replaced()
    {
        Open();
        Lead(Self, epoch: 0);
        var first = ExpectRun(epoch: 0);
        first.Tell("fail");
        Assert.NotEqual(first, ExpectRun(epoch: 0));
    }

    [Fact]
    public void A_run_ends_with_its_topic()
    {
        Open();
        Lead(Self, epoch: 0);
        var run = ExpectRun(epoch: 0);
        _runner.Tell(MetadataImage.Empty.Apply(
            new MetadataEvent.TopicCreated(new TopicImage("t", new TopicId(9), [PartitionImage.New(0, [Other])]))));
        ExpectEnd(run);
    }

    private IActorRef Open()
    {
        var actor = Sys.ActorOf(Props.Empty);
        _replicas.Add(new LocalReplica(new("t", 0), Topic, actor, TopicRecordRules.Default));
        return actor;
    }

    private void Lead(BrokerId leader, int epoch) => _runner.Tell(MetadataImage.Empty.Apply(
        new MetadataEvent.TopicCreated(new TopicImage("t", Topic, [PartitionImage.New(0, [leader]) with { LeaderEpoch = new(epoch) }]))));

    private IActorRef ExpectRun(int epoch)
    {
        var (leadership, actor) = ExpectMsg<(Leadership, IActorRef)>();
        Assert.Equal(new Epoch(epoch), leadership.Epoch);
        return actor;
    }

    private void ExpectEnd(IActorRef actor) => ExpectTerminated(Watch(actor));

    private sealed class Runner(LocalReplicas replicas, IActorRef test)
        : PartitionRunner(PartitionRunnerTests.Self, replicas, NullLogger.Instance)
    {
        protected override bool Selects(TopicImage topic) => true;

        protected override IActorRef Begin(RunKey key, Leadership leadership)
        {
            var actor = Context.ActorOf(dsl => dsl.ReceiveAny((_, _) => throw new InvalidOperationException("on purpose")));
            test.Tell((leadership, actor));
            return actor;
        }
    }
}
