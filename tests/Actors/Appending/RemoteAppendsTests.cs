using ActorBroker.Appending;
using ActorBroker.Hosting;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Tests.Actors.Replicas;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using static ActorBroker.Appending.RemoteAppends;

namespace ActorBroker.Tests.Actors.Appending;

public sealed class RemoteAppendsTests() : TestKit("akka.test.single-expect-default = 60s")
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Fact]
    public async Task A_large_batch_arrives_whole_and_the_leader_applies_its_topics_rules()
    {
        var replicas = new LocalReplicas();
        replicas.Add(new LocalReplica(Partition, new TopicId(8), TestActor, TopicRecordRules.Default with { MaxMessageBytes = 10 << 20 }));
        var leader = Sys.ActorOf(RemoteAppends.Props(TestAppender.Of(replicas, broker: 2), static _ => null, TimeProvider.System));
        var sender = Sys.ActorOf(RemoteAppends.Props(TestAppender.Of(), _ => leader, TimeProvider.System));
        TestAppend fits = TestAppend.Of(9, valueBytes: 1 << 20), tooLarge = TestAppend.Of(11, valueBytes: 1 << 20);
        sender.Tell(new Forward(fits, Partition, new(2)));
        sender.Tell(new Forward(tooLarge, Partition, new(2)));

        var arrived = await ExpectMsgAsync<AppendRequest>();
        Assert.True(arrived.Batch.Span.SequenceEqual(fits.Batch.Span));
        arrived.Appended(Offset.Zero, Offset.Zero);
        Assert.Equal((ErrorCode.None, ErrorCode.MessageTooLarge), ((await fits.Reply).Error, (await tooLarge.Reply).Error));
    }

    [Fact]
    public async Task A_broker_that_confirms_nothing_gets_only_a_window_of_bytes()
    {
        var silent = CreateTestProbe();
        var working = TestActor;
        var sender = Sys.ActorOf(
            RemoteAppends.Props(TestAppender.Of(), broker => broker.Value == 2 ? silent.Ref : working, TimeProvider.System));
        sender.Tell(new Forward(TestAppend.Of(20, valueBytes: 1 << 20), Partition, new(2)));
        sender.Tell(new Forward(TestAppend.Of(1), Partition, new(3)));
        await ExpectMsgAsync<AppendBatch>(); // The sender has handled the first batch before this one.

        silent.Ref.Tell("end");
        var parts = silent.ReceiveWhile(message => message as BatchPart, max: TimeSpan.FromMinutes(1));
        Assert.Equal(WindowBytes / PartBytes + 1, parts.Count);
    }

    [Fact]
    public async Task An_append_keeps_its_transactional_id_and_a_large_one_is_sent_in_parts()
    {
        var leader = TestActor;
        var sender = Sys.ActorOf(RemoteAppends.Props(TestAppender.Of(), _ => leader, TimeProvider.System));
        var transactional = TestAppend.Of(1);
        transactional.TransactionalId = "id";
        sender.Tell(new Forward(transactional, Partition, new(2)));
        sender.Tell(new Forward(TestAppend.Of(3, valueBytes: 1 << 19), Partition, new(2)));

        var serializer = new AppendSerializer((ExtendedActorSystem)Sys);
        var bytes = serializer.ToBinary(await ExpectMsgAsync<AppendBatch>());
        Assert.Equal("id", Assert.IsType<AppendBatch>(serializer.FromBinary(bytes, "append")).TransactionalId);
        await ExpectMsgAsync<BatchPart>();
        await ExpectMsgAsync<AppendBatch>();
    }
}
