using ActorBroker.Core.Controller;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Runs the <see cref="QueueRedrive"/> of one request, as an ordinary client of the queue. It takes single messages instead of
/// consuming, because a consumer would conflict with an exclusive one, and would delete an auto-delete queue when it left.</summary>
internal sealed class RedriveActor : UntypedActor, IQueueEvents, IDisposable
{
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromMinutes(1);

    private readonly QueueImage _queue;
    private readonly LocalQueues _queues;
    private readonly Promise<Result> _response;
    private readonly QueueRedrive _redrive;
    private readonly QueueClient _client;
    private readonly QueuePublisher _publisher;
    private readonly TimeSpan _timeout;

    private readonly Alarm _scanDeadline;

    /// <summary>Ends the wait for the origins. It starts when the scan ends.</summary>
    private readonly Alarm _publishDeadline;

    /// <summary>The messages that stay in the queue.</summary>
    private readonly List<QueueDelivery> _held = [];

    /// <summary>The messages whose copies are being published, by ticket.</summary>
    private readonly Dictionary<long, (QueueDelivery Delivery, string Origin)> _moving = [];
    private long _lastTicket;
    private long _publishedBytes;
    private Phase _phase;

    /// <summary>True while a request to the queue has no answer.</summary>
    private bool _isAsking;

    /// <summary>False until the queue has answered.</summary>
    private bool _isAvailable;

    /// <param name="PublishedBytes">The size of the messages that were sent to their origins.</param>
    public sealed record Result(RedriveQueueResponse Response, long PublishedBytes);

    public static Props Props(QueueImage queue, RedriveQueueRequest request, LocalQueues queues, Promise<Result> response) =>
        Akka.Actor.Props.Create(() => new RedriveActor(queue, request, queues, response));

    public RedriveActor(QueueImage queue, RedriveQueueRequest request, LocalQueues queues, Promise<Result> response)
    {
        _queue = queue;
        _queues = queues;
        _response = response;
        _redrive = new(request, ObstacleOf);
        _client = new(queues, Self, this);
        _publisher = new(queues, Self, Published) { FailsForDeletedTargets = true };
        _timeout = TimeSpan.FromMilliseconds(Math.Clamp(request.TimeoutMs, 0, LongestTimeout.TotalMilliseconds));
        _scanDeadline = new(queues.Parts.Environment.ClientTime, Self);
        _publishDeadline = new(queues.Parts.Environment.ClientTime, Self);
    }

    private enum Phase
    {
        Scanning,

        /// <summary>The actor takes no more messages, and waits for the origins.</summary>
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
        _scanDeadline.RingWithin(_timeout);
        if (!_redrive.WantsMore)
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
        Respond(RedriveQueueResponse.Failed(ErrorCode.UnknownServerError, "The redrive was interrupted. Run it again."));
        Dispose();
    }

    protected override void OnReceive(object message)
    {
        if (message is not ISignal signal) return;
        _publisher.Receive(signal);
        _client.Receive(signal);
        if (_scanDeadline.Rings(signal)) EndScan();
        if (_publishDeadline.Rings(signal) && _phase is Phase.Publishing) TimedOut();
        Continue();
    }

    private static InvalidOperationException NoConsumer() => new("A redrive has no consumer and no reply address.");

    private void Continue()
    {
        if (_phase is Phase.Scanning && !_isAsking)
        {
            if (!_redrive.WantsMore) EndScan();
            else if (_publisher.PendingBytes < DeadLetterFlow.MaxSentBytes)
            {
                _isAsking = true;
                _client.Consumers.Get(_queue, Got);
            }
        }

        if (_phase is Phase.Publishing && !_isAsking && _moving.Count == 0) Close();
        _publisher.Flush();
        _client.Consumers.Flush();
    }

    private void Got(QueueAnswer answer, QueueDelivery? taken, RecordCopy? record)
    {
        _isAsking = false;
        _isAvailable |= answer.Error is QueueError.None;
        _redrive.Counted(answer.Messages + (taken is null ? 0 : 1));
        if (taken is not { } delivery)
        {
            EndScan();
            return;
        }

        _client.Consumers.Sent(delivery);
        var nowMs = _queues.Parts.Clock.CorrectedMs(_queues.Parts.Environment.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if (_phase is Phase.Closing) _client.Consumers.Settle(delivery, Settlement.Unsent);
        else if (_redrive.Examine(delivery.Offset, record!, nowMs) is var (origin, copy))
        {
            _moving.Add(++_lastTicket, (delivery, origin));
            _publishedBytes += copy.MaxBytes;
            _publisher.Publish([new(_queues.Image.Queue(origin) is null ? TargetKind.Topic : TargetKind.Queue, origin)], copy, _lastTicket);
        }
        else _held.Add(delivery);
    }

    private string? ObstacleOf(string origin)
    {
        var image = _queues.Image;
        if (image.Topic(origin) is null) return image.Queue(origin) is null ? $"came from {origin}, which does not exist," : null;
        var verdict = TopicKindRules.Check(image, origin, TopicOperation.RedriveTo, ErrorCode.PolicyViolation);
        return verdict.IsOk ? null : $"can't be sent back ({verdict.Message})";
    }

    private void Published(long ticket, Verdict verdict)
    {
        if (!_moving.Remove(ticket, out var move)) return; // The request has timed out.
        _redrive.Published(move.Origin, verdict.IsOk ? null : verdict.Message ?? $"{verdict.Error}");
        if (verdict.IsOk) _client.Consumers.Settle(move.Delivery, Settlement.Accept);
        else _held.Add(move.Delivery);
    }

    private void EndScan()
    {
        if (_phase is not Phase.Scanning) return;
        _phase = Phase.Publishing;
        _publishDeadline.RingWithin(_timeout);
    }

    private void TimedOut()
    {
        foreach (var ticket in _moving.Keys.ToList())
            Published(ticket, new(ErrorCode.RequestTimedOut, "no response, so it may have the message as well"));
        Close();
    }

    private void Respond(RedriveQueueResponse response) => _response.Set(new(response, _publishedBytes));

    private void Close()
    {
        _phase = Phase.Closing;
        foreach (var delivery in _held) _client.Consumers.Settle(delivery, Settlement.Unsent);
        _client.Close(() =>
        {
            Respond(_isAvailable
                ? _redrive.ToResponse()
                : RedriveQueueResponse.Failed(ErrorCode.LeaderNotAvailable, $"Queue '{_queue.Name}' is not available at the moment."));
            Context.Stop(Self);
        });
    }
}
