using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol.Records;
using static ActorBroker.Core.Queues.QueueMessage;

namespace ActorBroker.Tests.Unit.Core.Queues;

/// <summary>A temporary queue and its clients, without actors. A message is known by its offset.</summary>
internal sealed class TestQueue
{
    public static readonly QueueAddress Client = new(new(2), new(7));

    private readonly MemoryStorage _storage;
    private readonly Dictionary<long, QueueLink> _links = [];
    private QueueResponse? _answer;
    private long _nowMs;

    /// <param name="isDurable">True if the backlog records the changes that a durable queue would store.</param>
    public TestQueue(QueueSettings settings, MemoryPool? memory = null, string user = "alice", bool isDurable = false)
    {
        Backlog = new(settings, isDurable);
        Memory = memory ?? new(MemoryUse.Queues, 1 << 30, null);
        _storage = new(Backlog, Memory.Open(user), static () => { });
        State = new(settings, Backlog, _storage, Received, Failures.Add);
        Advance(0);
    }

    public Backlog Backlog { get; }

    public QueueState State { get; }

    public MemoryPool Memory { get; }

    /// <summary>The unsettled deliveries of all sessions, in the order of their arrival.</summary>
    public List<QueueDelivery> Held { get; } = [];

    public List<(long Offset, DeadLetterReason Reason)> Dead { get; } = [];

    public List<SessionFailure> Failures { get; } = [];

    /// <summary>If true, each attempt to store a dead letter fails.</summary>
    public bool IsTargetFull { get; set; }

    public QueueTime Now => new(TimeSpan.FromMilliseconds(_nowMs), _nowMs);

    public long[] HeldBy(QueueLink link) => [.. Held.Where(each => each.Link == link).Select(each => each.Offset.Value)];

    /// <returns>The number of accepted messages.</returns>
    public long Publish(int count = 1, long? ttlMs = null, int bytes = 1, int priority = 0)
    {
        RecordHeader[] headers = ttlMs is null ? [] : [new(DeliveryHeaders.ExpiresAfter, Encoding.UTF8.GetBytes($"{ttlMs}"))];
        if (priority > 0) headers = [.. headers, new("amqp-priority", Encoding.UTF8.GetBytes($"{priority}"))];
        var record = RecordCopy.Of(default, _nowMs, OptionalBytes.Null, new byte[bytes], headers);
        return Send(new Enqueue(1, IsReply: false, [.. Enumerable.Repeat(record, count)]))!.Value.Messages;
    }

    public QueueLink Consume(int prefetch = 0, int priority = 0)
    {
        var link = new QueueLink(null!, QueueOperation.Consume) { Prefetch = prefetch };
        link.Begin(_links.Count + 1);
        _links.Add(link.Session, link);
        Send(new Request(1, QueueOperation.Consume, link.Session, priority));
        Send(link.NextFlow(int.MaxValue));
        return link;
    }

    /// <summary>Takes the first message in a new session.</summary>
    public QueueLink Get(bool skipsDeliveryCount)
    {
        var link = new QueueLink(null!, QueueOperation.Get);
        link.Begin(_links.Count + 1);
        _links.Add(link.Session, link);
        Send(new Request(1, QueueOperation.Get, link.Session) { SkipsDeliveryCount = skipsDeliveryCount });
        return link;
    }

    public void Settle(QueueDelivery delivery, Settlement settlement)
    {
        Held.Remove(delivery);
        delivery.Link.Settle(delivery, settlement);
        Send(delivery.Link.NextFlow(int.MaxValue));
    }

    public QueueResponse? Ask(QueueOperation operation, QueueLink? link = null)
    {
        if (operation is QueueOperation.Detach) Held.RemoveAll(each => each.Link == link);
        return Send(new Request(1, operation, link?.Session ?? 0));
    }

    public QueueResponse? Send(QueueMessage message)
    {
        _answer = null;
        State.Receive(Client, message, Now);
        Advance(0);
        return _answer;
    }

    /// <returns>The time until the queue wants to be called again.</returns>
    public TimeSpan? Advance(double ms)
    {
        _nowMs += (long)ms;
        var wake = State.Continue(Now);
        while (Backlog.TryTakeDead(out var dead, out _))
        {
            if (IsTargetFull)
            {
                Backlog.KeepDead(dead.Entry.Offset);
                continue;
            }

            Dead.Add((dead.Entry.Offset.Value, dead.Reason));
            Backlog.DeadLettered(dead.Entry.Offset);
        }

        _storage.Continue(hasConsumers: true);
        return wake;
    }

    private void Received(QueueAddress client, QueueMessage message)
    {
        if (message is Answer answer) _answer = answer.Result;
        if (message is SessionLost lost) Held.RemoveAll(each => each.Session == lost.Session);
        if (message is not Deliveries deliveries) return;
        var link = _links[deliveries.Session];
        Assert.True(link.TryReceive(deliveries));
        Held.AddRange(deliveries.Items.Zip(deliveries.Records, (item, record) => link.Add(item, record)));
    }
}
