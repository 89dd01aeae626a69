using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.DeadLetters;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Hands the messages that a queue has dead-lettered to the <see cref="DeadLetterWriter"/>. The backlog keeps each message until
/// the writer has a result for it, and the queue serves its other messages meanwhile.</summary>
internal sealed class DeadLetterSender : IDisposable
{
    private readonly QueueImage _queue;
    private readonly Backlog _backlog;
    private readonly LocalQueues _queues;
    private readonly QueueGauges.OfQueue _gauges;
    private readonly ExchangeTarget _target;
    private readonly DeadLetterWriter _writer;
    private bool _isDisposed;

    public DeadLetterSender(QueueImage queue, Backlog backlog, LocalQueues queues, QueueGauges.OfQueue gauges, IActorRef owner)
    {
        _queue = queue;
        _backlog = backlog;
        _queues = queues;
        _gauges = gauges;
        _target = new(queue, queues, owner);
        _writer = new(
            queues.DeadLetters, new("queue", queue.DisplayName()), _target, owner, Answered,
            isAtMostOnce: !queue.Settings.KeepsDeadLetters)
        {
            RetryDue = backlog.RetryDead,
        };
    }

    public void Receive(ISignal signal) => _writer.Receive(signal);

    public void Continue()
    {
        if (_backlog.HasDeadLetters) _target.AwaitLease();
        while (_writer.HasRoom && _backlog.TryTakeDead(out var dead, out var record))
        {
            if (record is null)
            {
                _backlog.DeadLettered(dead.Entry.Offset);
                _writer.Lost(1, $"the log no longer contains offset {dead.Entry.Offset}");
            }
            else _writer.Write(Death.DeadLetterOf(dead.Entry, record, _queue, dead.Reason));
        }

        _writer.Waiting = _backlog.DeadLetters;
        _writer.Flush();
    }

    /// <summary>Stops this sender, because a policy has changed where or how the queue dead-letters.</summary>
    public void Retire(QueueSettings next)
    {
        if (next.DeadLetterExchange is null && _backlog.HasDeadLetters)
            _writer.Lost(_backlog.DeadLetters, "a policy has removed the dead-letter exchange");
        _isDisposed = true;
        _writer.Dispose();
        _backlog.RestartDead();
    }

    /// <summary>The next leader of a durable queue finds the waiting messages in the log, unless the queue was deleted. A deletion
    /// stops this actor before the broker publishes it, so only the newest image shows it.</summary>
    public void Dispose()
    {
        if (_isDisposed) return;
        _isDisposed = true;
        if (_backlog.HasDeadLetters && (!_queue.IsDurable || QueuePlace.Of(_queue, _queues.Parts.Metadata.Newest) is null))
            _writer.Lost(_backlog.DeadLetters, "the queue no longer exists");
        _writer.Dispose();
    }

    private void Answered(DeadLetterResult result)
    {
        if (result.Outcome is DeadLetterOutcome.Dropped) _gauges.DroppedDeadLetters++;
        if (result.Outcome is DeadLetterOutcome.Kept) _backlog.KeepDead(result.Offset);
        else _backlog.DeadLettered(result.Offset);
    }
}
