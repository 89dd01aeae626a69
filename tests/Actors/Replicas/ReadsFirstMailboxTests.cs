using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Replicas;

public sealed class ReadsFirstMailboxTests
{
    [Fact]
    public void Reads_come_before_the_appends_that_arrived_earlier_and_keep_their_order()
    {
        var mailbox = new ReadsFirstMailbox.ReadsFirstQueue();
        var read = TestRead.At(0);
        object[] arrived = [TestAppend.Of(1), read.Delay, Replica.Maintain.Instance, read.EndDelay, read];
        foreach (var message in arrived) mailbox.Enqueue(ActorRefs.Nobody, new Envelope(message, ActorRefs.NoSender));
        var received = new List<object>();
        while (mailbox.TryDequeue(out var next)) received.Add(next.Message);
        Assert.Equal([arrived[1], arrived[3], arrived[4], arrived[0], arrived[2]], received);
        Assert.False(mailbox.HasMessages);
    }

    [Fact]
    public void Very_many_reads_do_not_hold_up_the_other_messages()
    {
        var mailbox = new ReadsFirstMailbox.ReadsFirstQueue();
        mailbox.Enqueue(ActorRefs.Nobody, new Envelope(Replica.Maintain.Instance, ActorRefs.NoSender));
        for (var reads = 0; reads < ReadsFirstMailbox.MaxReads; reads++)
        {
            mailbox.Enqueue(ActorRefs.Nobody, new Envelope(TestRead.At(0), ActorRefs.NoSender));
            mailbox.Enqueue(ActorRefs.Nobody, new Envelope(TestRead.At(0), ActorRefs.NoSender));
            Assert.True(mailbox.TryDequeue(out var next) && next.Message is ReadRequest);
        }
        Assert.True(mailbox.TryDequeue(out var other) && other.Message is Replica.Maintain);
    }

    [Fact]
    public void Loading_offsets_reads_after_the_appends_that_arrived_earlier()
    {
        var mailbox = new ReadsFirstMailbox.ReadsFirstQueue();
        var load = TestRead.At(0);
        load.ToLogEnd = true;
        foreach (var message in new object[] { TestAppend.Of(1), load })
            mailbox.Enqueue(ActorRefs.Nobody, new Envelope(message, ActorRefs.NoSender));
        Assert.True(mailbox.TryDequeue(out var first) && first.Message is AppendRequest);
    }
}
