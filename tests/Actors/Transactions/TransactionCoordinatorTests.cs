using ActorBroker.Core;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Transactions;
using ActorBroker.Journal;
using ActorBroker.Leading;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Tests.Actors.Appending;
using ActorBroker.Tests.Actors.Groups;
using ActorBroker.Transactions;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Transactions;

public sealed class TransactionCoordinatorTests : TestKit
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly PartitionLog _log = FakeReplica.NewLog(new(TopicImage.TransactionState, 0));
    private readonly IActorRef _replica;
    private readonly IActorRef _coordinator;
    private readonly MetadataCache _metadata = new();

    public TransactionCoordinatorTests()
        : base(TestDispatchers.Config)
    {
        var log = _log;
        var minute = TimeSpan.FromMinutes(1);
        var broker = TestActor;
        _replica = Sys.ActorOf(Props.Create(() => new FakeReplica(log)));
        _coordinator = CreateTestProbe().ChildActorOf(TransactionCoordinator.Props(
            new Leadership(Epoch.Zero, new LocalReplica(_log.Partition, new TopicId(7), _replica, TopicRecordRules.Default)),
            new TransactionsEnvironment(
                new BrokerId(1), new TransactionSettings(minute, minute), AppendTimeout: minute, LoadBufferBytes: 1000,
                TimeoutCheckInterval: minute, _metadata, TestAppender.Of(), _ => broker, TimeProvider.System, NullLogger.Instance)));
        AwaitCondition(() => Init().Result.Error == ErrorCode.None, MaxWait);
    }

    [Fact]
    public async Task When_the_run_ends_the_requests_that_wait_for_the_log_are_refused()
    {
        _replica.Tell(new FakeReplica.Hold());
        var waiting = Init();
        AwaitCondition(() => _log.LogEndOffset == new Offset(2), MaxWait);
        Sys.Stop(_coordinator);
        Assert.Equal(ErrorCode.NotCoordinator, (await waiting).Error);
    }

    /// <summary>Otherwise it took the topic for a deleted one and omitted the marker, so the transaction stayed open in the
    /// partition.</summary>
    [Fact]
    public void A_partition_that_the_coordinator_does_not_know_yet_is_not_added()
    {
        _coordinator.Tell(new TransactionMessages.VerifyPartition("id", new(1, 0), new("new", 0), Adds: true), TestActor);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, ExpectMsg<TransactionMessages.PartitionVerified>(MaxWait).Error);
    }

    /// <summary>The regular attempts would take a minute.</summary>
    [Fact]
    public async Task A_new_leader_gets_the_markers_at_once()
    {
        LeadInEpoch(0);
        var producer = (await Init()).Producer;
        await Call(ticket => new TransactionInput.Add(ticket, producer, [new("t", 0)], ClientVersion: 0));
        await Call(ticket => new TransactionInput.End(ticket, producer, Commits: true, ClientVersion: 0, NewProducerId: -1));
        for (var epoch = 0; epoch < 10; epoch++)
        {
            FishForMessage<TransactionMessages.WriteMarkers>(write => write.Partitions[0].LeaderEpoch == new Epoch(epoch), MaxWait / 2);
            LeadInEpoch(epoch + 1);
        }
    }

    private void LeadInEpoch(int epoch)
    {
        var before = _metadata.Current;
        _metadata.Publish(MetadataImage.Empty.Apply(new MetadataEvent.TopicCreated(new TopicImage(
            "t", new TopicId(8), [PartitionImage.New(0, [new BrokerId(2)]) with { LeaderEpoch = new(epoch) }]))));
        _coordinator.Tell(new TransactionCoordinator.MetadataChanged(before, _metadata.Current));
    }

    private Task<TransactionReply> Init() =>
        Call(static ticket => new TransactionInput.Init(ticket, TimeSpan.FromSeconds(9), 1, Known: null));

    private Task<TransactionReply> Call(Func<Ticket, TransactionInput> input)
    {
        var call = new TransactionCall("id", input);
        _coordinator.Tell(call);
        return call.Reply.WaitAsync(MaxWait);
    }
}
