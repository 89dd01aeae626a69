using System.Text;
using ActorBroker.Core.Controller;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Routing;
using ActorBroker.Core.Security;
using ActorBroker.DeadLetters;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Security.Quotas;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Routes the dead letters of a queue through its dead-letter exchange. A letter is stored when every queue and topic to which it
/// is routed has it. The publisher retries through failovers, so only a missing, full or rejecting target fails a letter.</summary>
/// <remarks>Each copy counts for the produce quota of the queue's user, because queues that feed each other multiply a message.</remarks>
internal sealed class ExchangeTarget : IDeadLetterTarget
{
    private static readonly TimeSpan LeaseCheck = TimeSpan.FromMilliseconds(200);

    private readonly QueueImage _queue;
    private readonly LocalQueues _queues;
    private readonly QueuePublisher _publisher;
    private readonly QueueRoutes _routes = new();
    private readonly ConnectionQuotas _quotas;
    private readonly KafkaPrincipal _user;
    private readonly Throttle _throttle;

    /// <summary>The exchange's name, or null for the default exchange.</summary>
    private readonly string? _exchange;

    /// <summary>The unanswered publications, by ticket. Each has one target.</summary>
    private readonly Dictionary<long, (Attempt Attempt, Target Target)> _pending = [];

    /// <summary>For each letter that only some of its targets have stored, these targets. A retry skips them.</summary>
    private readonly Dictionary<Offset, List<Target>> _partlyStored = [];
    private long _lastTicket;

    public ExchangeTarget(QueueImage queue, LocalQueues queues, IActorRef owner)
    {
        _queue = queue;
        _queues = queues;
        _publisher = new(queues, owner, Published) { FailsForDeletedTargets = true, MovesMessages = true };
        _quotas = new(queues.Parts.ClientQuotas);
        _user = new(KafkaPrincipal.User, queue.User);
        _throttle = new(queues.Parts.Environment.ClientTime, owner);
        _exchange = queue.Settings.DeadLetterExchange is [_, ..] label ? QueueNames.Of(queue.VirtualHost, label) : null;
    }

    public string Name => _exchange is null ? "the default exchange" : $"exchange '{_queue.Settings.DeadLetterExchange}'";

    public bool HasRoom => !_throttle.IsPaused && _publisher.PendingBytes < DeadLetterFlow.MaxSentBytes;

    public Queue<(Offset Offset, DeadLetterFailure? Failure)> Answers { get; } = new();

    /// <summary>Has no room for a while if the broker lacks its lease, because it may not know the newest bindings.</summary>
    public void AwaitLease()
    {
        if (!_queues.Parts.Metadata.Lease.IsHeld) _throttle.Pause(LeaseCheck);
    }

    public void Send(DeadLetter deadLetter)
    {
        var nowMs = _queues.Parts.Clock.CorrectedMs(_queues.Parts.Environment.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var record = Death.RecordOf(deadLetter, _queue, nowMs, out var deaths);
        var targets = Route(record, deaths, out var failure);
        var attempt = new Attempt(deadLetter.Offset, _partlyStored.Remove(deadLetter.Offset, out var stored) ? stored : []);
        targets.RemoveAll(attempt.Stored.Contains);
        if (targets.Count == 0)
        {
            Answers.Enqueue((deadLetter.Offset, attempt.Stored.Count > 0 ? null : failure));
            return;
        }

        attempt.Unanswered = targets.Count;
        foreach (var target in targets)
        {
            _pending.Add(++_lastTicket, (attempt, target));
            _publisher.Publish([target], record, _lastTicket);
        }

        _quotas.Identify(_user, "");
        _throttle.Pause(_quotas.Produced((long)targets.Count * record.MaxBytes));
    }

    public void Flush() => _publisher.Flush();

    public void Receive(ISignal signal)
    {
        _publisher.Receive(signal);
        _throttle.Receive(signal);
    }

    public void Dispose()
    {
        _publisher.Dispose();
        _throttle.Dispose();
    }

    /// <param name="failure">The cause if the letter has no target.</param>
    private List<Target> Route(RecordCopy record, List<Death> deaths, out DeadLetterFailure? failure)
    {
        var image = _queues.Image;
        var exchange = _exchange is null ? null : image.Exchange(_exchange);
        if (exchange is null && _exchange is not null)
        {
            failure = new("the exchange does not exist", AffectsAll: true);
            return [];
        }

        var key = Encoding.UTF8.GetString(ExchangeRouter.KeyOf(record.View));
        var targets = _routes.Find(image, _queue.VirtualHost, exchange, [key], record.View);
        var loops = targets.RemoveAll(target =>
            target.Kind is TargetKind.Queue && image.Queue(target.Name) is { } queue && Death.ClosesCircle(deaths, queue.Label));
        failure = targets.Count > 0 ? null
            : loops > 0 ? new("dead-letter loop detected: the message would return to a queue without a rejection in between")
            : new(_routes.Problem ?? "no queue or binding matches the routing key");
        return targets;
    }

    private void Published(long ticket, ApiResult result)
    {
        _pending.Remove(ticket, out var publication);
        var attempt = publication.Attempt;
        if (result.IsOk) attempt.Stored.Add(publication.Target);
        else attempt.Failure = new(result.Message?.TrimEnd('.') ?? $"{result.Error}");
        if (--attempt.Unanswered > 0) return;
        if (attempt is { Failure: not null, Stored.Count: > 0 } && _queue.Settings.KeepsDeadLetters)
            _partlyStored.Add(attempt.Offset, attempt.Stored);
        Answers.Enqueue((attempt.Offset, attempt.Failure));
    }

    /// <param name="Stored">The targets that have the letter, also from earlier attempts.</param>
    private sealed record Attempt(Offset Offset, List<Target> Stored)
    {
        /// <summary>The number of targets that have not answered.</summary>
        public int Unanswered { get; set; }

        /// <summary>The last failure of a target, or null if none has failed.</summary>
        public DeadLetterFailure? Failure { get; set; }
    }
}
