using System.Runtime.InteropServices;
using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Queues;
using ActorBroker.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Queues;
using ActorBroker.Threads;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Channels;

/// <summary>The receiver of deliveries: a consumer, or one <c>basic.get</c>.</summary>
/// <param name="Timeout">The time in which the client must acknowledge a delivery.</param>
/// <param name="CountsReturns">True if deliveries have <c>x-delivery-count</c>.</param>
internal sealed record Consumer(string Tag, bool NoAck, TimeSpan Timeout, bool CountsReturns);

/// <summary>A delivery that the client must acknowledge.</summary>
/// <param name="At">The time of the delivery, by a clock that never jumps.</param>
internal readonly record struct Outstanding(long Tag, QueueDelivery Delivery, Consumer Consumer, TimeSpan At);

/// <summary>The deliveries of a channel, from their queue to their acknowledgement. A delivery is held back while the channel's prefetch
/// limit, the client's quota or its memory is used up. Its queue counts it as unsent meanwhile, which limits the held
/// deliveries.</summary>
internal sealed class Deliveries(ChannelState channel, QueueConsumers queues) : IDisposable
{
    private readonly ContentWriter _content = new(channel.Session.Agreed.FrameMax);
    private readonly Throttle _throttle = new(channel.Server.Time, channel.Self, channel.Session.Status);
    private readonly Unsettled<Outstanding> _unsettled = new();
    private readonly DeliveryMemory _memory = new(channel.Memory);
    private readonly Queue<Held> _held = new(), _heldNoAck = new(); // The prefetch limit does not apply without acknowledgements.
    private readonly Queue<QueueDelivery> _unsent = new();

    /// <summary>The unsettled deliveries that count for <see cref="Limit"/>. Those of <c>basic.get</c> don't.</summary>
    private int _prefetched;

    private TimeSpan _nextTimeout = TimeSpan.MaxValue;

    /// <summary>The prefetch limit of all consumers together, or 0.</summary>
    public int Limit { get; set; }

    /// <summary>The further deliveries that <see cref="Limit"/> allows, beside the held ones.</summary>
    public int Credit => Limit == 0 ? int.MaxValue : Math.Max(Limit - _prefetched - _held.Count, 0);

    /// <summary>True if the channel is about to end, so that the client would not see further deliveries.</summary>
    public bool IsStopped { get => field || channel.Error is not null; set; }

    public void Add(in QueueDelivery delivery, RecordCopy record)
    {
        var held = ((Consumer)delivery.Link.Tag!).NoAck ? _heldNoAck : _held;
        if (held.Count == 0 && MaySend(held))
        {
            Send(delivery, record);
            return;
        }

        held.Enqueue(new(delivery, record));
        if (!channel.Session.Memory.Responses.TryOverdraw(record.MaxBytes))
            channel.Fail(ConnectionLimits.NoMemory("deliveries held back by the prefetch limit or a quota"), cause: 0);
    }

    /// <exception cref="AmqpException">A further unacknowledged delivery would exceed the memory. A get can't wait for that, because its
    /// client sends no acknowledgements meanwhile.</exception>
    public void CheckRoom()
    {
        if (!_memory.TryMakeRoom())
            throw ReplyCode.PreconditionFailed.Because("too many unacknowledged messages. Acknowledge some, or raise memory.budget.bytes");
    }

    public void AddGotten(Consumer getter, in QueueDelivery delivery, RecordCopy record, int left)
    {
        var properties = PropertiesOf(record, getter.CountsReturns ? delivery.Returns : 0);
        var answer = new BasicGetOk(TagOf(getter, delivery), delivery.IsRedelivered, _content.Exchange, _content.Key, left);
        channel.Out.Send(answer, properties, record.View.Value);
    }

    /// <summary>A direct reply has no queue, so it waits in the connection's output. If that overdraws the user's memory, the connection
    /// is closed.</summary>
    /// <param name="consumer">The tag of the consumer of direct replies, or null if it was cancelled.</param>
    public void AddReply(string? consumer, RecordCopy record)
    {
        if (consumer is null)
        {
            channel.Server.Counts.Add(Counted.Dropped);
            return;
        }

        var properties = PropertiesOf(record, 0);
        var deliver = new BasicDeliver(consumer, _unsettled.Skip(), false, _content.Exchange, _content.Key);
        channel.Out.Deliver(deliver, properties, record.View.Value, isFromQueue: false);
    }

    /// <summary>In transaction mode, the settlement takes effect with the commit.</summary>
    public void Settle(long tag, bool multiple, Settlement settlement)
    {
        var settled = _unsettled.Take(tag, multiple);
        if (channel.Transaction is not { } transaction) Apply(CollectionsMarshal.AsSpan(settled), settlement);
        else
        {
            foreach (var outstanding in settled) transaction.Add(outstanding, settlement);
        }
    }

    /// <summary>Requeues all unacknowledged deliveries at once, also in transaction mode.</summary>
    public void Recover() => Apply(CollectionsMarshal.AsSpan(_unsettled.Take(0, multiple: true)), Settlement.Requeue);

    public void Apply(ReadOnlySpan<Outstanding> settled, Settlement settlement)
    {
        foreach (var outstanding in settled)
        {
            if (outstanding.Consumer.Tag.Length > 0) _prefetched--;
            queues.Settle(outstanding.Delivery, settlement);
        }

        _memory.Remove(settled.Length);
        channel.Server.Counts.Add(
            settlement switch { Settlement.Accept => Counted.Acknowledged, Settlement.Reject => Counted.Rejected, _ => Counted.Requeued },
            settled.Length);
    }

    /// <summary>Makes a delivery unacknowledged again, because its transaction was rolled back.</summary>
    public void Restore(in Outstanding outstanding)
    {
        _unsettled.Restore(outstanding.Tag, outstanding);
        Expect(outstanding.At + outstanding.Consumer.Timeout);
    }

    /// <summary>The socket has taken this many deliveries.</summary>
    public void Sent(int count)
    {
        for (; count > 0; count--) queues.Sent(_unsent.Dequeue());
    }

    /// <summary>Sends the held deliveries that the limits allow now.</summary>
    public void Release()
    {
        Release(_held);
        Release(_heldNoAck);
    }

    /// <summary>Returns held deliveries to their queues.</summary>
    /// <param name="link">The link of a cancelled consumer, or null for all consumers.</param>
    public void ReturnHeld(QueueLink? link)
    {
        foreach (var held in new[] { _held, _heldNoAck })
            for (var left = held.Count; left > 0; left--)
            {
                if (link is not null && held.Peek().Delivery.Link != link)
                {
                    held.Enqueue(held.Dequeue());
                    continue;
                }

                var (delivery, _) = Take(held);
                queues.Sent(delivery);
                queues.Settle(delivery, Settlement.Unsent);
            }
    }

    public void Receive(ISignal signal) => _throttle.Receive(signal);

    public void CheckTimeouts()
    {
        var now = channel.Server.Time.MonotonicNow();
        if (now < _nextTimeout) return;
        _nextTimeout = TimeSpan.MaxValue;
        foreach (var (_, _, consumer, at) in _unsettled.All)
        {
            Expect(at + consumer.Timeout);
            if (now < _nextTimeout) continue;
            var why = $"delivery acknowledgement timed out. Timeout value used: {consumer.Timeout.TotalMilliseconds} ms";
            channel.Fail(ReplyCode.PreconditionFailed.Because($"{why}. See amqp.consumer.timeout.ms"), cause: 0);
            return;
        }
    }

    public void Dispose()
    {
        channel.Session.Memory.Responses.Release(_held.Concat(_heldNoAck).Sum(held => (long)held.Record.MaxBytes));
        _content.Dispose();
        _throttle.Dispose();
    }

    private void Release(Queue<Held> held)
    {
        while (held.Count > 0 && MaySend(held) && Take(held) is var (delivery, record)) Send(delivery, record);
    }

    private Held Take(Queue<Held> held)
    {
        channel.Session.Memory.Responses.Release(held.Peek().Record.MaxBytes);
        return held.Dequeue();
    }

    private bool MaySend(Queue<Held> held) =>
        !IsStopped && !_throttle.IsPaused && (held == _heldNoAck || ((Limit == 0 || _prefetched < Limit) && _memory.TryMakeRoom()));

    private void Send(in QueueDelivery delivery, RecordCopy record)
    {
        var consumer = (Consumer)delivery.Link.Tag!;
        var properties = PropertiesOf(record, consumer.CountsReturns ? delivery.Returns : 0);
        var deliver = new BasicDeliver(consumer.Tag, TagOf(consumer, delivery), delivery.IsRedelivered, _content.Exchange, _content.Key);
        channel.Out.Deliver(deliver, properties, record.View.Value, isFromQueue: true);
        _unsent.Enqueue(delivery);
        if (!consumer.NoAck) _prefetched++;
    }

    private ReadOnlySpan<byte> PropertiesOf(RecordCopy record, int returns)
    {
        channel.Server.Counts.Add(Counted.Delivered);
        _throttle.Pause(channel.Client.Quotas?.Fetched(record.MaxBytes));
        return _content.PropertiesOf(record.View, returns);
    }

    private long TagOf(Consumer consumer, in QueueDelivery delivery)
    {
        if (consumer.NoAck)
        {
            queues.Settle(delivery, Settlement.Accept);
            return _unsettled.Skip();
        }

        var now = channel.Server.Time.MonotonicNow();
        Expect(now + consumer.Timeout);
        _memory.Add();
        return _unsettled.Add(new(_unsettled.Next, delivery, consumer, now));
    }

    private void Expect(TimeSpan timeout) => _nextTimeout = timeout < _nextTimeout ? timeout : _nextTimeout;

    private readonly record struct Held(QueueDelivery Delivery, RecordCopy Record);
}
