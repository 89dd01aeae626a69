using ActorBroker.Core.Positions;
using ActorBroker.Core.Shares;
using ActorBroker.Hosting.Options;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Shares;
using ActorBroker.Tests.Actors.DeadLetters;
using ActorBroker.Tests.Actors.Positions;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Tests.Actors.Shares;

public sealed class SharePartitionActorTests() : TestKit(TestDispatchers.Config)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly ShareKey Key = new("g", new TopicId(8), 0);

    private SharesEnvironment Environment => new(
        new BrokerId(1), OptionsLoader.Load().Settings, new LocalReplicas(), new MetadataCache(), TestPositions.StoreOf(TestActor),
        TestDeadLetters.Environment(new MetadataCache()), TimeProvider.System, NullLogger.Instance);

    [Fact]
    public async Task A_fetch_does_not_wait_until_the_stored_state_is_available()
    {
        var replica = new LocalReplica(new("t", 0), Key.Topic, TestActor, TopicRecordRules.Default);
        var partition = Sys.ActorOf(SharePartitionActor.Props(Key, new(Epoch.Zero, replica), Environment));
        var acquire = new AcquireRecords(Key, "a", maxRecords: 10, maxBytes: 1000);
        partition.Tell(acquire);
        ExpectMsg<ReadPosition>(MaxWait);
        partition.Tell(new PositionRead(ErrorCode.CoordinatorNotAvailable, null));
        var answer = await acquire.Answer.WaitAsync(MaxWait);
        Assert.Equal((ErrorCode.None, 0), (answer.Error, answer.Records.Length));
    }

    [Fact]
    public void A_new_group_delivers_records_when_its_start_is_stored()
    {
        var replica = new LocalReplica(new("t", 0), Key.Topic, TestActor, TopicRecordRules.Default) { HighWatermark = new(9) };
        var partition = Sys.ActorOf(SharePartitionActor.Props(Key, new(Epoch.Zero, replica), Environment));
        partition.Tell(new AcquireRecords(Key, "a", maxRecords: 10, maxBytes: 1000));
        ExpectMsg<ReadPosition>(MaxWait);
        partition.Tell(new PositionRead(ErrorCode.None, null));
        ExpectMsg<Replica.FindOffset>(MaxWait);
        partition.Tell(new Replica.OffsetFound(ErrorCode.None, new(5), 0, Epoch.Zero));
        var written = ExpectMsg<CreateGroupPosition>(MaxWait);
        Assert.Equal(new(5), written.Position.State.Start);
        partition.Tell(new PositionWritten(ErrorCode.None));
        ExpectMsg<ReadPosition>(MaxWait);
        partition.Tell(new PositionRead(ErrorCode.None, written.Position));
        Assert.Equal(new(5), ExpectMsg<ReadRequest>(MaxWait).From);
    }

    /// <summary>The later request is in the mailbox when the state arrives.</summary>
    [Fact]
    public async Task Requests_that_waited_for_the_state_come_before_later_ones()
    {
        var replica = new LocalReplica(new("t", 0), Key.Topic, TestActor, TopicRecordRules.Default) { HighWatermark = new(9) };
        var partition = Sys.ActorOf(SharePartitionActor.Props(Key, new(Epoch.Zero, replica), Environment));
        ExpectMsg<ReadPosition>(MaxWait);
        AcquireRecords early = new(Key, "a", maxRecords: 10, maxBytes: 1000), late = new(Key, "b", maxRecords: 10, maxBytes: 2000);
        ((IInternalActorRef)partition).Suspend();
        partition.Tell(early);
        partition.Tell(new PositionRead(ErrorCode.None, new(0, Epoch.Zero, new(Offset.Zero, []))));
        partition.Tell(late);
        ((IInternalActorRef)partition).Resume();
        Assert.Equal(early.MaxBytes, (await ExpectMsgAsync<ReadRequest>(MaxWait)).MaxBytes);
    }

    /// <summary>The group was read_uncommitted before, and a member has released a record of the transaction.</summary>
    [Fact]
    public void With_read_committed_a_member_waits_for_the_end_of_an_open_transaction()
    {
        var replica = new LocalReplica(new("t", 0), Key.Topic, TestActor, TopicRecordRules.Default) { HighWatermark = new(5) };
        var environment = Environment with
        {
            Settings = OptionsLoader.Load(
                keys: new Dictionary<string, string?> { ["group.share.isolation.level"] = "read_committed" }).Settings,
        };
        var partition = Sys.ActorOf(SharePartitionActor.Props(Key, new(Epoch.Zero, replica), environment));
        ExpectMsg<ReadPosition>(MaxWait);
        partition.Tell(new PositionRead(ErrorCode.None,
            new(0, Epoch.Zero, new(Offset.Zero, [new(Offset.Zero, Offset.Zero, DeliveryState.Available, 1, default, default)]))));
        var wait = new ShareWait();
        partition.Tell(new AwaitRecords(Key, "a", wait));
        var watch = ExpectMsg<ReadRequest>(MaxWait);
        Assert.Equal((Offset.Zero, true, false), (watch.From, watch.OnlyCommitted, wait.IsOver));
        watch.Answer(ErrorCode.None, highWatermark: new(5), lastStable: Offset.Zero, Offset.Zero, seenUpTo: new(5));
        ExpectMsg<ReadRequest.DelayFetch>(MaxWait);
        Assert.False(wait.IsOver);

        watch.Progress(1);
        ExpectMsg<ReadRequest.EndFetchDelay>(MaxWait);
        ExpectMsg<ReadRequest>(MaxWait).Answer(ErrorCode.None, highWatermark: new(6), lastStable: new(6), Offset.Zero, seenUpTo: new(6));
        AwaitCondition(() => wait.IsOver, MaxWait, TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public async Task A_member_that_can_wait_leaves_a_new_record_to_the_one_that_waits()
    {
        var (partition, replica, waits, watch) = WaitingInLine("a");
        replica.HighWatermark = new(1);
        Assert.Empty((await AcquireAsync(partition, "b")).Records);
        AnswerWithOneRecord(watch);
        Assert.Equal(Key, await waits[0].Ended.WaitAsync(MaxWait));
        partition.Tell(new AcquireRecords(Key, "a", maxRecords: 10, maxBytes: 1234) { CanWait = true });
        Assert.Equal(1234, (await ExpectMsgAsync<ReadRequest>(MaxWait)).MaxBytes);
    }

    [Fact]
    public void A_member_that_can_not_wait_takes_what_is_there()
    {
        var (partition, replica, _, _) = WaitingInLine("a");
        replica.HighWatermark = new(1);
        partition.Tell(new AcquireRecords(Key, "b", maxRecords: 10, maxBytes: 1234));
        Assert.Equal(1234, ExpectMsg<ReadRequest>(MaxWait).MaxBytes);
    }

    /// <summary>The replica withholds records while it rebuilds a transaction index. The fetch would otherwise read in a loop.</summary>
    [Fact]
    public async Task A_member_gets_a_retriable_error_if_the_replica_withholds_committed_records()
    {
        var (partition, replica, _, _) = WaitingInLine("a");
        replica.HighWatermark = new(1);
        var acquire = new AcquireRecords(Key, "b", maxRecords: 10, maxBytes: 1000);
        partition.Tell(acquire);
        var read = await ExpectMsgAsync<ReadRequest>(MaxWait);
        read.Found(null, endsEarly: false, null);
        AnswerWithOneRecord(read);
        Assert.Equal(ErrorCode.KafkaStorageError, (await acquire.Answer.WaitAsync(MaxWait)).Error);
    }

    [Fact]
    public async Task The_next_member_is_called_if_the_first_never_asks()
    {
        var (_, replica, waits, watch) = WaitingInLine("a", "b");
        replica.HighWatermark = new(1);
        AnswerWithOneRecord(watch);
        await waits[0].Ended.WaitAsync(MaxWait);
        watch = await ExpectMsgAsync<ReadRequest>(MaxWait);
        Assert.False(waits[1].IsOver);
        AnswerWithOneRecord(watch);
        Assert.Equal(Key, await waits[1].Ended.WaitAsync(MaxWait));
    }

    private static void AnswerWithOneRecord(ReadRequest read) =>
        read.Answer(ErrorCode.None, highWatermark: new(1), lastStable: new(1), Offset.Zero, seenUpTo: new(1));

    private static Task<Acquisition> AcquireAsync(IActorRef partition, string member)
    {
        var acquire = new AcquireRecords(Key, member, maxRecords: 10, maxBytes: 1000) { CanWait = true };
        partition.Tell(acquire);
        return acquire.Answer.WaitAsync(MaxWait);
    }

    /// <summary>The members wait in an empty partition, whose actor has asked the replica for new records.</summary>
    private (IActorRef Partition, LocalReplica Replica, ShareWait[] Waits, ReadRequest Watch) WaitingInLine(params string[] members)
    {
        var replica = new LocalReplica(new("t", 0), Key.Topic, TestActor, TopicRecordRules.Default) { HighWatermark = Offset.Zero };
        var partition = Sys.ActorOf(SharePartitionActor.Props(Key, new(Epoch.Zero, replica), Environment));
        ExpectMsg<ReadPosition>(MaxWait);
        partition.Tell(new PositionRead(ErrorCode.None, new(0, Epoch.Zero, new(Offset.Zero, []))));
        AwaitRecords[] requests = [.. members.Select(member => new AwaitRecords(Key, member, new()))];
        foreach (var request in requests) partition.Tell(request);
        return (partition, replica, [.. requests.Select(request => request.Wait)], ExpectMsg<ReadRequest>(MaxWait));
    }
}
