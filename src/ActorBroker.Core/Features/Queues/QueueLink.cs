using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>A message that a client holds until it settles it.</summary>
/// <param name="Bytes">What the message takes of its link's window.</param>
/// <inheritdoc cref="Delivered"/>
internal readonly record struct QueueDelivery(QueueLink Link, long Session, Offset Offset, int Bytes, bool IsRedelivered, int Returns);

/// <summary>The states of a <see cref="QueueLink"/>.</summary>
/// <remarks>
/// <code>
/// state                input                                               next state
/// Attaching            the queue confirms the session                      Attached
/// Attached             the session breaks, or the queue moves              Attaching
/// Attaching, Attached  a cancellation, an error, or the answer to a get    Draining
/// Draining             the next get                                        Attached, or Attaching without a session
/// Draining             all requests are answered, all deliveries settled   Detached
/// </code>
/// </remarks>
internal enum LinkState
{
    /// <summary>The owner wants deliveries, but no queue has confirmed a session.</summary>
    Attaching,

    /// <summary>The session has credit.</summary>
    Attached,

    /// <summary>The session, if there is one, has no credit, and only carries the settlements of earlier deliveries.</summary>
    Draining,

    Detached,
}

/// <summary>A client's side of one consumer, or of its single gets from one queue. It outlives its sessions, so the deliveries of a
/// broken session count for the prefetch until the client settles them.</summary>
internal sealed class QueueLink(QueueImage queue, QueueOperation operation, int priority = 0)
{
    private readonly List<Settled> _settled = [];
    private readonly List<Offset> _deferredUnsent = [];
    private long _flows;
    private long _messages;
    private long _count;
    private long _bytes;
    private long _unsentBytes;

    public QueueImage Queue => queue;

    /// <summary>The request that begins a session.</summary>
    public QueueOperation Operation => operation;

    public int Priority => priority;

    /// <summary>Any object of the link's owner.</summary>
    public object? Tag { get; set; }

    /// <summary>The most unsettled deliveries, or 0 for no limit.</summary>
    public int Prefetch { get; init; }

    /// <inheritdoc cref="QueueMessage.Request.SkipsDeliveryCount"/>
    public bool SkipsDeliveryCount { get; init; }

    /// <summary>True if <see cref="QueueConsumers.SharedCredit"/> limits the link too.</summary>
    public bool UsesSharedCredit { get; set; }

    public LinkState State { get; private set; }

    /// <summary>True while the owner wants deliveries: until a consumer is cancelled, or during a get.</summary>
    public bool IsWanted => State is LinkState.Attaching or LinkState.Attached;

    /// <summary>True if the next flush must send a flow.</summary>
    public bool IsChanged { get; set; }

    public long Session { get; private set; }

    /// <summary>The broker and leader epoch that have the session, or null until the queue has confirmed it.</summary>
    public QueuePlace? Place { get; private set; }

    /// <summary>The heartbeat intervals since the last message of the queue.</summary>
    public int Silence { get; set; }

    /// <summary>The requests of this link without an answer.</summary>
    public int Requests { get; set; }

    public int Unsettled { get; private set; }

    /// <summary>The deliveries that <see cref="DeferUnsent"/> has set aside in this session.</summary>
    public IReadOnlyList<Offset> DeferredUnsent => _deferredUnsent;

    /// <summary>The delivery of a get whose answer has not arrived yet.</summary>
    public (QueueDelivery Delivery, RecordCopy Record)? Got { get; set; }

    /// <summary>Both sides must count alike, so the size does not depend on how the record's lengths are encoded.</summary>
    public static int WindowBytesOf(RecordCopy record) => record.View.Length + RecordCopy.OverheadBytes;

    /// <summary>Replaces the session with one that no queue has confirmed yet.</summary>
    public void Begin(long session)
    {
        if (State is LinkState.Attached) State = LinkState.Attaching;
        Session = session;
        Place = null;
        Silence = 0;
        _flows = 0;
        _messages = 0;
        _count = 0;
        _bytes = 0;
        _settled.Clear();
        _deferredUnsent.Clear();
        if (Got is not null)
        {
            Got = null;
            Unsettled = Unsettled - 1;
        }
    }

    /// <summary>The queue at this place has confirmed the session.</summary>
    public void Confirm(QueuePlace place)
    {
        Invariant.Holds(State is not LinkState.Detached);
        Place = place;
        if (State is LinkState.Attaching) State = LinkState.Attached;
    }

    public void Drain()
    {
        if (IsWanted) State = LinkState.Draining;
    }

    /// <summary>A get uses the session of the previous get, if its deliveries are not all settled.</summary>
    public void Reuse()
    {
        Invariant.Holds(State is not LinkState.Detached);
        State = Place is null ? LinkState.Attaching : LinkState.Attached;
    }

    public void Detach()
    {
        State = LinkState.Detached;
        Place = null;
    }

    /// <returns>False if an earlier message was lost.</returns>
    public bool TryReceive(QueueMessage.Deliveries deliveries)
    {
        Silence = 0;
        return deliveries.Number == _messages++;
    }

    public QueueDelivery Add(in Delivered item, RecordCopy record)
    {
        var bytes = WindowBytesOf(record);
        _count = _count + 1;
        _bytes = _bytes + bytes;
        _unsentBytes = _unsentBytes + bytes;
        Unsettled = Unsettled + 1;
        return new(this, Session, item.Offset, bytes, item.IsRedelivered, item.Returns);
    }

    public void Sent(in QueueDelivery delivery) => _unsentBytes -= delivery.Bytes;

    public void Settle(in QueueDelivery delivery, Settlement settlement)
    {
        Unsettled--;
        if (delivery.Session == Session) _settled.Add(new(delivery.Offset, settlement));
    }

    /// <summary>Keeps <see cref="Settlement.Unsent"/> settlements out of the next flow. Their messages would overtake the older ones that
    /// return when the session ends.</summary>
    public void DeferUnsent()
    {
        _deferredUnsent.AddRange(_settled.Where(IsUnsent).Select(settled => settled.Offset));
        _settled.RemoveAll(IsUnsent);

        static bool IsUnsent(Settled settled) => settled.Settlement is Settlement.Unsent;
    }

    public QueueMessage.Flow NextFlow(int windowBytes, int sharedCredit = int.MaxValue)
    {
        var credit = IsWanted ? (Prefetch > 0 ? Prefetch : int.MaxValue) - Unsettled : 0;
        if (UsesSharedCredit) credit = Math.Min(credit, sharedCredit);
        var flow = new QueueMessage.Flow(Session, _flows++, _count + credit, _bytes + windowBytes - _unsentBytes, [.. _settled]);
        _settled.Clear();
        return flow;
    }
}

/// <summary>Where a queue runs. The broker is none while a durable queue has no leader.</summary>
internal readonly record struct QueuePlace(QueueAddress Address, Epoch LeaderEpoch = default)
{
    /// <returns>Null if the queue is deleted.</returns>
    public static QueuePlace? Of(QueueImage queue, MetadataImage image) => image.Queue(queue.Name)?.Id != queue.Id ? null
        : image.Topic(queue.Id) is { Partitions: [var log, ..] } ? new(new(log.Leader, queue.Id), log.LeaderEpoch)
        : new(new(queue.Home, queue.Id));
}
