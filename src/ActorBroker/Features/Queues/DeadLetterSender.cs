using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Routing;
using ActorBroker.Core.Security;
using ActorBroker.Diagnostics;
using ActorBroker.Protocol.Records;
using ActorBroker.Security.Quotas;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Publishes the messages that a queue gives up to its dead-letter exchange. A message stays in the queue's log until the targets
/// have its letter. The queue serves its other messages meanwhile.</summary>
/// <remarks>Letters count for the produce quota of the queue's user, because queues that feed each other can multiply a message.</remarks>
internal sealed class DeadLetterSender : IDisposable
{
    private const int MaxPendingBytes = 1 << 20;

    private static readonly TimeSpan LeaseCheck = TimeSpan.FromMilliseconds(200);

    private readonly QueueImage _queue;
    private readonly Backlog _backlog;
    private readonly LocalQueues _queues;
    private readonly QueueGauges.OfQueue _gauges;
    private readonly QueuePublisher _publisher;
    private readonly QueueRoutes _routes = new();
    private readonly ConnectionQuotas _quotas;
    private readonly KafkaPrincipal _user;
    private readonly Throttle _throttle;
    private readonly RepeatedEvent _drops;
    private readonly Dictionary<long, QueueEntry> _pending = [];

    /// <summary>The exchange's name, or null for the default exchange.</summary>
    private readonly string? _exchange;

    public DeadLetterSender(QueueImage queue, Backlog backlog, LocalQueues queues, QueueGauges.OfQueue gauges, IActorRef owner)
    {
        (_queue, _backlog, _queues, _gauges, _publisher) = (queue, backlog, queues, gauges, new(queues, owner, Published));
        (_quotas, _user) = (new(queues.Parts.ClientQuotas), new(KafkaPrincipal.User, queue.User));
        _throttle = new(queues.Parts.Environment.ClientTime, owner);
        _drops = new(queues.Parts.Environment.ClientTime, TimeSpan.FromMinutes(1));
        _exchange = queue.Settings.DeadLetterExchange is [_, ..] label ? QueueNames.Of(queue.VirtualHost, label) : null;
    }

    public void Receive(ISignal signal)
    {
        _publisher.Receive(signal);
        _throttle.Receive(signal);
    }

    public void Continue(long nowMs)
    {
        // Without the lease, the broker may not know the newest bindings.
        if (_backlog.HasDeadLetters && !_queues.Parts.Metadata.Lease.IsHeld) _throttle.Pause(LeaseCheck);
        while (!_throttle.IsPaused && _publisher.PendingBytes < MaxPendingBytes && _backlog.TryTakeDead(out var dead, out var record))
        {
            var letter = Death.LetterOf(record.View, _queue, dead.Reason, nowMs, out var deaths);
            _pending.Add(dead.Entry.Offset.Value, dead.Entry);
            if (TryPublish(letter, deaths, dead.Entry.Offset.Value) is { } problem) Finish(dead.Entry.Offset.Value, problem);
        }

        _publisher.Flush();
    }

    public void Dispose()
    {
        _publisher.Dispose();
        _throttle.Dispose();
    }

    /// <returns>Null, or why the letter has no target.</returns>
    private string? TryPublish(RecordCopy letter, List<Death> deaths, long ticket)
    {
        var image = _queues.Image;
        var exchange = _exchange is null ? null : image.Exchange(_exchange);
        if (exchange is null && _exchange is not null) return $"there is no exchange {_exchange}";
        var key = Encoding.UTF8.GetString(ExchangeRouter.KeyOf(letter.View));
        var targets = _routes.Find(image, _queue.VirtualHost, exchange, [key], letter.View);
        if (targets.Count == 0) return _routes.Problem ?? "no binding matches";
        targets.RemoveAll(target =>
            target.Kind is TargetKind.Queue && image.Queue(target.Name) is { } queue && Death.ClosesCircle(deaths, queue.Label));
        if (targets.Count == 0) return "they would circulate forever";
        _publisher.Publish(CollectionsMarshal.AsSpan(targets), letter, ticket);
        _quotas.Identify(_user, "");
        _throttle.Pause(_quotas.Produced(letter.MaxBytes));
        return null;
    }

    private void Published(long ticket, Verdict verdict) => Finish(ticket, verdict.Message);

    private void Finish(long ticket, string? problem)
    {
        _pending.Remove(ticket, out var entry);
        _backlog.DeadLettered(entry);
        if (problem is null) return;
        _gauges.DroppedLetters++;
        if (_drops.Occurred(out var count)) Log.LettersDropped(_queues.Log, _queue.Name, count, problem);
    }
}
