using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static ActorBroker.Core.Queues.QueueMessage;

namespace ActorBroker.Tests.Unit.Core.Queues;

/// <summary>Follows the rows of the table of <see cref="LinkState"/>.</summary>
public sealed class QueueConsumersTests : IQueueTransport, IQueueEvents
{
    private static readonly QueueImage Queue = new("q", new(7), "/", "q", BrokerId.None, "alice", "", new(), "");

    private readonly QueueConsumers _consumers;
    private readonly Queue<(Request Request, Action<QueueResponse, QueuePlace?> Answered)> _requests = new();
    private readonly List<QueueMessage> _sent = [];
    private readonly List<QueueDelivery> _delivered = [];
    private readonly List<SessionFailure> _failures = [];
    private readonly QueueLink _link;
    private QueuePlace? _place = new(new(new(2), Queue.Id), Epoch.Zero);
    private Func<long, QueueMessage>? _lastAttempt;
    private bool _isCancelled;

    public QueueConsumersTests()
    {
        _consumers = new(this, this);
        _link = _consumers.Consume(Queue, prefetch: 2, isExclusive: false, priority: 0, static _ => { });
        Assert.Equal(LinkState.Attaching, _link.State);
        Respond(QueueOperation.Consume);
        Assert.Equal(LinkState.Attached, _link.State);
    }

    BrokerId IQueueTransport.Self => new(1);

    [Fact]
    public void A_cancelled_consumer_detaches_when_its_deliveries_are_settled()
    {
        Deliver(number: 0);
        _consumers.Cancel(_link, static () => { });
        Respond(QueueOperation.Cancel);
        Assert.Equal(LinkState.Draining, _link.State);

        _consumers.Settle(_delivered[0], Settlement.Accept);
        _consumers.Flush();

        Assert.Equal([new(Offset.Zero, Settlement.Accept)], Assert.IsType<Flow>(_sent[^1]).Settled);
        Assert.Equal((LinkState.Detached, QueueOperation.Detach), (_link.State, _requests.Single().Request.Operation));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_client_that_leaves_ends_all_its_sessions_with_a_queue_in_one_request(bool isGraceful)
    {
        var second = _consumers.Consume(Queue, prefetch: 2, isExclusive: false, priority: 0, static _ => { });
        Respond(QueueOperation.Consume);
        Deliver(number: 0);

        if (isGraceful) _consumers.Close();
        else _consumers.Stop();
        _consumers.Flush();

        var request = Assert.Single(_requests).Request;
        Assert.Equal((QueueOperation.Detach, _link.Session), (request.Operation, request.Session));
        Assert.Equal(second.Session, Assert.Single(request.OtherSessions!));
    }

    [Fact]
    public void A_client_that_closes_during_a_request_still_ends_its_sessions_together()
    {
        var second = _consumers.Consume(Queue, prefetch: 2, isExclusive: false, priority: 0, static _ => { });
        Respond(QueueOperation.Consume);
        Deliver(number: 0);
        _consumers.Cancel(_link, static () => { });

        _consumers.Close();
        _consumers.Flush();
        Respond(QueueOperation.Cancel);

        var request = Assert.Single(_requests).Request;
        Assert.Equal((QueueOperation.Detach, _link.Session), (request.Operation, request.Session));
        Assert.Equal(second.Session, Assert.Single(request.OtherSessions!));
    }

    [Fact]
    public void A_request_to_one_queue_neither_delays_nor_splits_the_return_of_messages_to_another()
    {
        var second = _consumers.Consume(Queue, prefetch: 2, isExclusive: false, priority: 0, static _ => { });
        Respond(QueueOperation.Consume);
        Deliver(number: 0);
        Deliver(number: 0, second.Session);
        _consumers.Consume(Queue with { Id = new(8) }, prefetch: 2, isExclusive: false, priority: 0, static _ => { });
        _consumers.Sent(_delivered[1]);

        _consumers.Close();
        _consumers.Flush();

        var request = Assert.Single(_requests, each => each.Request.Operation is QueueOperation.Detach).Request;
        Assert.Equal((_link.Session, second.Session), (request.Session, Assert.Single(request.OtherSessions!)));
    }

    [Fact]
    public void A_closing_client_sends_acknowledgments_at_once_and_returns_unseen_messages_when_it_detaches()
    {
        Deliver(number: 0);
        Deliver(number: 1);
        _consumers.Settle(_delivered[0], Settlement.Accept);
        _consumers.Settle(_delivered[1], Settlement.Unsent);

        _consumers.Close();
        _consumers.Flush();

        Assert.Equal([new(Offset.Zero, Settlement.Accept)], _sent.OfType<Flow>().SelectMany(flow => flow.Settled));
        Assert.Equal(new(1), Assert.Single(Assert.Single(_requests).Request.Unsent!));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_get_that_ends_while_the_client_closes_can_still_be_settled(bool isAnswered)
    {
        _consumers.Get(Queue, (_, delivery, _) => _consumers.Settle(delivery!.Value, Settlement.Unsent));
        Deliver(number: 0, _requests.Peek().Request.Session);

        _consumers.Close();
        _consumers.Flush();
        Respond(QueueOperation.Get, isAnswered ? QueueError.None : QueueError.NotFound);

        Assert.Equal(Offset.Zero, Assert.Single(Assert.Single(_requests).Request.Unsent!));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_get_tells_the_queue_whether_it_counts_as_a_delivery(bool skipsDeliveryCount)
    {
        _consumers.Get(Queue, static (_, _, _) => { }, skipsDeliveryCount);

        Assert.Equal(skipsDeliveryCount, Assert.Single(_requests).Request.SkipsDeliveryCount);
    }

    [Fact]
    public void A_retried_get_reports_that_it_has_ended_the_session_of_earlier_gets()
    {
        _consumers.Get(Queue, static (_, _, _) => { });
        var retry = (Request)_lastAttempt!(2);
        Deliver(number: 0, retry.Session);
        Respond(QueueOperation.Get);
        Assert.Empty(_failures);

        _consumers.Get(Queue, static (_, _, _) => { });
        _lastAttempt(2);

        Assert.Equal([new(new(2), SessionFailureCause.RequestRetried)], _failures);
    }

    [Fact]
    public void A_delivery_that_crosses_a_cancellation_returns_unseen()
    {
        _consumers.Cancel(_link, static () => { });
        Deliver(number: 0);

        Assert.Empty(_delivered);
        Assert.Equal([new(Offset.Zero, Settlement.Unsent)], Assert.IsType<Flow>(_sent[^1]).Settled);
    }

    [Fact]
    public void After_a_lost_message_the_next_session_counts_the_old_deliveries_for_the_prefetch()
    {
        var first = _link.Session;
        Deliver(number: 0);
        Deliver(number: 2);
        Assert.Equal(LinkState.Attaching, _link.State);
        Assert.Contains(new SessionLost(first), _sent);
        Assert.Equal([new(new(2), SessionFailureCause.MessageLost)], _failures);

        Respond(QueueOperation.Consume);

        var flow = _sent.OfType<Flow>().Last();
        Assert.Equal((LinkState.Attached, _link.Session, 1), (_link.State, flow.Session, flow.MaxCount));
    }

    [Fact]
    public void A_consumer_follows_its_queue_to_the_next_leader_and_ends_with_the_queue()
    {
        _place = new(new(new(3), Queue.Id), new(1));
        _consumers.Beat();
        Respond(QueueOperation.Consume);
        Assert.Equal((_place, false), (_link.Place, _isCancelled));

        _consumers.Receive(_place.Value.Address, new SessionLost(_link.Session));
        _place = null;
        Respond(QueueOperation.Consume, QueueError.NotFound);

        Assert.Equal((LinkState.Detached, true), (_link.State, _isCancelled));
        Assert.Empty(_failures);
    }

    [Fact]
    public void A_consumer_reports_a_queue_that_misses_its_heartbeats_and_attaches_again()
    {
        for (var i = 0; i <= QueueSessions.MaxSilence; i++)
        {
            Assert.Equal(LinkState.Attached, _link.State);
            _consumers.Beat();
        }

        Assert.Equal([new(new(2), SessionFailureCause.HeartbeatTimeout)], _failures);
        Respond(QueueOperation.Consume);
        Assert.Equal(LinkState.Attached, _link.State);
    }

    QueuePlace? IQueueTransport.Locate(QueueImage queue) => _place;

    void IQueueTransport.Send(QueueAddress to, QueueMessage message) => _sent.Add(message);

    void IQueueTransport.Ask(
        Func<QueuePlace?> locate, Func<long, QueueMessage> attempt, TimeSpan timeout, Action<QueueResponse, QueuePlace?> answered,
        bool deletes)
    {
        _lastAttempt = attempt;
        _requests.Enqueue(((Request)attempt(1), answered));
    }

    void IQueueTransport.ScheduleBeat()
    {
        // The tests call Beat themselves.
    }

    void IQueueTransport.Report(QueueImage queue, SessionFailure failure) => _failures.Add(failure);

    void IQueueEvents.Delivered(in QueueDelivery delivery, RecordCopy record) => _delivered.Add(delivery);

    void IQueueEvents.Cancelled(QueueLink link) => _isCancelled = true;

    void IQueueEvents.Replied(RecordCopy record) => Assert.Fail("No test sends a reply.");

    private void Respond(QueueOperation expected, QueueError error = QueueError.None)
    {
        var (request, answered) = _requests.Dequeue();
        Assert.Equal(expected, request.Operation);
        answered(new(error), _place);
        _consumers.Flush();
    }

    private void Deliver(long number, long? session = null)
    {
        var record = RecordCopy.Of(new(number), 0, OptionalBytes.Null, new byte[1], []);
        var deliveries = new Deliveries(session ?? _link.Session, number, [new(new(number), false, 0)], [record]);
        _consumers.Receive(_place!.Value.Address, deliveries);
        _consumers.Flush();
    }
}
