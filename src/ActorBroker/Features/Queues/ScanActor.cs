using ActorBroker.Core.Controller;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Runs the <see cref="IQueueScan"/> of one request, as an ordinary client of the queue. It takes single messages instead of
/// consuming, because a consumer would conflict with an exclusive one, and would delete an auto-delete queue when it left.</summary>
internal sealed class ScanActor : UntypedActor, IQueueEvents, IDisposable
{
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromMinutes(1);

    private readonly QueueImage _queue;
    private readonly LocalQueues _queues;
    private readonly Promise<Completed> _response;
    private readonly IQueueScan _scan;
    private readonly QueueClient _client;
    private readonly QueuePublisher _publisher;
    private readonly TimeSpan _timeout;

    private readonly ActorTimer _scanDeadline;

    /// <summary>Ends the wait for the targets. It starts when the scan ends.</summary>
    private readonly ActorTimer _publishDeadline;

    /// <summary>The messages without a copy, and how each is settled at the end.</summary>
    private readonly List<(QueueDelivery Delivery, Settlement Settlement)> _held = [];

    /// <summary>The messages whose copies are being published, by ticket.</summary>
    private readonly Dictionary<long, (QueueDelivery Delivery, string Target)> _moving = [];
    private long _lastTicket;
    private long _publishedBytes;
    private Phase _phase;

    /// <summary>True while a request to the queue has no answer.</summary>
    private bool _isAsking;

    /// <summary>False until the queue has answered.</summary>
    private bool _isAvailable;

    /// <param name="PublishedBytes">The size of the messages that were sent to their targets.</param>
    public sealed record Completed(ApiResult Result, long PublishedBytes);

    /// <param name="timeout">The scan takes no further message after this time, and waits as long again for the targets.</param>
    public static Props Props(QueueImage queue, IQueueScan scan, TimeSpan timeout, LocalQueues queues, Promise<Completed> response) =>
        Akka.Actor.Props.Create(() => new ScanActor(queue, scan, timeout, queues, response));

    public ScanActor(QueueImage queue, IQueueScan scan, TimeSpan timeout, LocalQueues queues, Promise<Completed> response)
    {
        _queue = queue;
        _queues = queues;
        _response = response;
        _scan = scan;
        _client = new(queues, Self, this);
        _publisher = new(queues, Self, Published) { FailsForDeletedTargets = true };
        _timeout = TimeSpan.FromTicks(Math.Clamp(timeout.Ticks, 0, LongestTimeout.Ticks));
        _scanDeadline = new(queues.Parts.Environment.ClientTime, Self);
        _publishDeadline = new(queues.Parts.Environment.ClientTime, Self);
    }

    private enum Phase
    {
        Scanning,

        /// <summary>The actor takes no more messages, and waits for the targets.</summary>
        Publishing,

        /// <summary>The actor waits until the queue has stored the acknowledgements.</summary>
        Closing,
    }

    public void Dispose()
    {
        _client.Dispose();
        _publisher.Dispose();
        _scanDeadline.Dispose();
        _publishDeadline.Dispose();
    }

    void IQueueEvents.Delivered(in QueueDelivery delivery, RecordCopy record) => throw NoConsumer();

    void IQueueEvents.Cancelled(QueueLink link) => throw NoConsumer();

    void IQueueEvents.Replied(RecordCopy record) => throw NoConsumer();

    protected override void PreStart()
    {
        _scanDeadline.FireWithin(_timeout);
        if (!_scan.WantsMore)
        {
            _isAsking = true;
            _client.Consumers.Ask(_queue, QueueOperation.CountDeadLetters, answer => Got(answer, null, null));
        }

        Continue();
    }

    /// <summary>A restart would begin the request again, so a failure only ends it. The queue takes the held messages back.</summary>
    protected override void PreRestart(Exception reason, object message) => PostStop();

    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void PostStop()
    {
        Respond(new(ErrorCode.UnknownServerError, "The request was interrupted. Run it again."));
        Dispose();
    }

    protected override void OnReceive(object message)
    {
        if (message is not ISignal signal) return;
        _publisher.Receive(signal);
        _client.Receive(signal);
        if (_scanDeadline.Fires(signal)) EndScan();
        if (_publishDeadline.Fires(signal) && _phase is Phase.Publishing) TimedOut();
        Continue();
    }

    private static InvalidOperationException NoConsumer() => new("Scans do not support consumers or reply addresses.");

    private void Continue()
    {
        if (_phase is Phase.Scanning && !_isAsking)
        {
            if (!_scan.WantsMore) EndScan();
            else if (_publisher.PendingBytes < DeadLetterFlow.MaxSentBytes)
            {
                _isAsking = true;
                _client.Consumers.Get(_queue, Got, _scan.SkipsDeliveryCount);
            }
        }

        if (_phase is Phase.Publishing && !_isAsking && _moving.Count == 0) Close();
        _publisher.Flush();
        _client.Consumers.Flush();
    }

    private void Got(QueueResponse answer, QueueDelivery? taken, RecordCopy? record)
    {
        _isAsking = false;
        _isAvailable |= answer.Error is QueueError.None;
        _scan.Counted(answer.Messages + (taken is null ? 0 : 1));
        if (taken is not { } delivery)
        {
            EndScan();
            return;
        }

        _client.Consumers.Sent(delivery);
        var nowMs = _queues.Parts.Clock.CorrectedMs(_queues.Parts.Environment.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if (_phase is Phase.Closing) _client.Consumers.Settle(delivery, Settlement.Unsent);
        else if (_scan.Examine(new(delivery.Offset, delivery.IsRedelivered, delivery.Returns), record!, nowMs) is var (target, copy))
        {
            _moving.Add(++_lastTicket, (delivery, target));
            _publishedBytes += copy.MaxBytes;
            _publisher.Publish([new(_queues.Image.Queue(target) is null ? TargetKind.Topic : TargetKind.Queue, target)], copy, _lastTicket);
        }
        else _held.Add((delivery, _scan.Settlement));
    }

    private void Published(long ticket, ApiResult result)
    {
        if (!_moving.Remove(ticket, out var move)) return; // The request has timed out.
        _scan.Published(move.Target, result.IsOk ? null : result.Message ?? $"{result.Error}");
        if (result.IsOk) _client.Consumers.Settle(move.Delivery, Settlement.Accept);
        else _held.Add((move.Delivery, Settlement.Unsent));
    }

    private void EndScan()
    {
        if (_phase is not Phase.Scanning) return;
        _phase = Phase.Publishing;
        _publishDeadline.FireWithin(_timeout);
    }

    private void TimedOut()
    {
        foreach (var ticket in _moving.Keys.ToList())
            Published(ticket, new(ErrorCode.RequestTimedOut, "no response; the message may still have been stored there"));
        Close();
    }

    private void Respond(ApiResult result) => _response.Set(new(result, _publishedBytes));

    private void Close()
    {
        _phase = Phase.Closing;
        foreach (var (delivery, settlement) in _held) _client.Consumers.Settle(delivery, settlement);
        // Closing would hold these settlements back until a pending get ends.
        _client.Consumers.Flush();
        _client.Close(() =>
        {
            Respond(_isAvailable ? ApiResult.Ok : new(ErrorCode.LeaderNotAvailable, $"Queue '{_queue.Label}' is not available."));
            Context.Stop(Self);
        });
    }
}
