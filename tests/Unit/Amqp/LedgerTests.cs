using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Wire;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Tests.Unit.Amqp;

public class LedgerTests
{
    [Fact]
    [Trait("Category", "Property")]
    public void A_client_learns_the_outcome_of_each_publish_once_and_at_once() => AnyAmqp.ForAll(300, random =>
    {
        var confirms = new Confirms();
        List<long> pending = [], unanswered = [];
        Dictionary<long, bool> outcomes = [];
        for (var step = 0; step < 200; step++)
        {
            if (pending.Count == 0 || random.Next(2) == 0)
            {
                pending.Add(confirms.Begin());
                unanswered.Add(pending[^1]);
                continue;
            }

            var tag = pending[random.Next(Math.Min(3, pending.Count))];
            pending.Remove(tag);
            confirms.End(tag, outcomes[tag] = random.Next(5) > 0);
            if (random.Next(4) > 0) continue;
            confirms.Flush(Answered);
            Assert.Equal(pending, unanswered);
        }

        void Answered(Method method)
        {
            var (tag, multiple) = method is BasicAck ack ? (ack.Tag, ack.Multiple) : (((BasicNack)method).Tag, false);
            Assert.Contains(tag, unanswered);
            foreach (var each in unanswered.FindAll(each => each == tag || (multiple && each < tag)))
                Assert.True(unanswered.Remove(each) && outcomes[each] == method is BasicAck);
        }
    });

    [Fact]
    public void A_stored_batch_needs_one_confirm()
    {
        var confirms = new Confirms();
        var sent = new List<Method>();
        for (var i = 0; i < 100; i++) confirms.End(confirms.Begin(), isStored: true);
        confirms.Flush(sent.Add);
        Assert.Equal([new BasicAck(100, Multiple: true)], sent);
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Deliveries_are_settled_like_the_items_of_a_list() => AnyAmqp.ForAll(100, random =>
    {
        var unsettled = new Unsettled<long>();
        var model = new List<long>();
        for (var next = 1L; next < 60; next++)
        {
            if (random.Next(4) == 0) Assert.Equal(next, unsettled.Skip());
            else model.Add(unsettled.Add(next));
            var tag = random.NextInt64(-1, next + 2);
            var multiple = random.Next(3) == 0;
            var expected = model.FindAll(each => each == tag || (multiple && (each < tag || tag == 0)));
            if (model.Contains(tag) || (multiple && tag == 0))
            {
                Assert.Equal(expected, unsettled.Take(tag, multiple));
                model.RemoveAll(expected.Contains);
            }
            else Assert.Throws<AmqpException>(() => unsettled.Take(tag, multiple));
        }
    });

    [Fact]
    public void Silence_counts_only_while_the_broker_reads()
    {
        var second = TimeSpan.FromSeconds(1);
        var liveness = new Liveness(default, loginLimit: second, stallLimit: second);
        Assert.Null(liveness.Problem(Phase.Running, second, 100 * second));
        liveness.Reads(true, 100 * second);
        Assert.Null(liveness.Problem(Phase.Running, second, 102 * second));
        Assert.NotNull(liveness.Problem(Phase.Running, second, 103 * second));
        Assert.Null(liveness.Problem(Phase.Running, heartbeat: default, 103 * second));
    }

    [Fact]
    public void A_client_that_sends_byte_by_byte_must_still_complete_its_message()
    {
        var limit = Liveness.MessageLimit;
        var liveness = new Liveness(default, limit, limit);
        liveness.Reads(true, default);
        Assert.False(liveness.IsMessageOverdue(holdsIncomplete: true, completed: 1, 2 * limit));
        liveness.Reads(true, 3 * limit);
        Assert.False(liveness.IsMessageOverdue(holdsIncomplete: true, completed: 1, 3 * limit));
        Assert.True(liveness.IsMessageOverdue(holdsIncomplete: true, completed: 1, 4 * limit));
    }
}
