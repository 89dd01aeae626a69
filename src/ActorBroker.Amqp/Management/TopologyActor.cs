using ActorBroker.Amqp.Topology;
using ActorBroker.Amqp.Wire;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Queues;
using ActorBroker.Security;
using ActorBroker.Threads;
using Akka.Actor;
using Akka.Event;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Protocol.Kafka.AlterTopologyResponse;

namespace ActorBroker.Amqp.Management;

/// <summary>Runs the steps of one AlterTopology request. Its changes run concurrently, so that the controller can commit them
/// together. The request's handler waits for the result, so this actor is the only user of the context meanwhile.</summary>
internal sealed class TopologyActor : UntypedActor, IQueueEvents
{
    private readonly LocalQueues _queues;
    private readonly RequestContext _context;
    private readonly Func<Step>[] _changes;
    private readonly Promise<Result[]> _response;
    private readonly QueueClient _client;
    private readonly ActorTimer _deadline;

    /// <summary>The result of each change, or null while it runs.</summary>
    private readonly Result?[] _results;

    /// <summary>The indexes of the changes that have modified something.</summary>
    private readonly HashSet<int> _modified = [];

    /// <summary>The audit text of each step whose outcome is not known yet, by the index of its change.</summary>
    private readonly Dictionary<int, string> _unaudited = [];

    /// <param name="changes">Each function returns the first step of a change.</param>
    public TopologyActor(LocalQueues queues, RequestContext context, Func<Step>[] changes, Promise<Result[]> response)
    {
        _queues = queues;
        _context = context;
        _changes = changes;
        _response = response;
        _results = new Result?[changes.Length];
        _client = new(queues, Self, this);
        _deadline = new(queues.Parts.Environment.ClientTime, Self);
    }

    /// <summary>The controller or a queue has answered a step.</summary>
    private sealed record Continue(int Change, ErrorCode Error, Func<Step> Next) : IDeadLetterSuppression;

    void IQueueEvents.Delivered(in QueueDelivery delivery, RecordCopy record) => throw NoConsumer();

    void IQueueEvents.Cancelled(QueueLink link) => throw NoConsumer();

    void IQueueEvents.Replied(RecordCopy record) => throw NoConsumer();

    protected override void PreStart()
    {
        _deadline.FireWithin(AmqpManagement.Timeout);
        for (var change = 0; change < _changes.Length; change++) Run(change, _changes[change]);
        StopIfDone();
    }

    /// <summary>A restart would repeat the changes, so a failure only ends the request.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void PostStop()
    {
        _client.Dispose();
        _deadline.Dispose();
        foreach (var what in _unaudited.Values) AuditLog.Changed(_context, what, ErrorCode.RequestTimedOut);
        var unknown = new Result(ErrorCode.RequestTimedOut, "The queue or the controller did not respond in time.", false, 0);
        _response.Set(Array.ConvertAll(_results, result => result ?? unknown));
    }

    protected override void OnReceive(object message)
    {
        if (message is ISignal signal) _client.Receive(signal);
        if (message is Continue(var change, var error, var next))
        {
            Audit(change, error);
            Run(change, next);
        }

        if (_deadline.Fires(message)) Context.Stop(Self);
        else StopIfDone();
    }

    private static InvalidOperationException NoConsumer() => new("Admin requests do not support consumers or reply addresses.");

    private void StopIfDone()
    {
        if (Array.TrueForAll(_results, result => result is not null)) Context.Stop(Self);
    }

    private void Run(int change, Func<Step> next)
    {
        var self = Self;
        try
        {
            switch (next())
            {
                case Step.Answer(var answer):
                    var messages = answer switch { QueuePurgeOk purge => purge.Messages, QueueDeleteOk delete => delete.Messages, _ => 0 };
                    _results[change] = new(ErrorCode.None, null, _modified.Contains(change), messages);
                    break;
                case Step.Ask ask:
                    if (ask.What is not null) _unaudited[change] = ask.What;
                    _client.Consumers.Ask(
                        ask.Queue, ask.Operation, answer => self.Tell(new Continue(change, ErrorOf(answer), () => ask.Then(answer))));
                    break;
                case Step.Change step:
                    _unaudited[change] = step.What;
                    _queues.ChangeAsync(step.Command, source: _context.AsCommandSource())
                        .PipeTo(self, success: result => new Continue(change, result.Error, () => step.After(result)));
                    break;
            }
        }
        catch (Exception e) when (AmqpException.Of(e) is { } error)
        {
            _results[change] = new(error.KafkaCode(), error.Message, _modified.Contains(change), 0);
        }

        static ErrorCode ErrorOf(QueueResponse answer) => answer.Error switch
        {
            QueueError.None => ErrorCode.None,
            QueueError.NotFound => ErrorCode.ResourceNotFound,
            QueueError.Unavailable => ErrorCode.RequestTimedOut,
            _ => ErrorCode.InvalidRequest,
        };
    }

    private void Audit(int change, ErrorCode error)
    {
        if (!_unaudited.Remove(change, out var what)) return;
        if (error is ErrorCode.None) _modified.Add(change);
        AuditLog.Changed(_context, what, error);
        // As for AMQP clients, the quota delays the client and rejects nothing.
        _context.CountMutations(1, strictFrom: short.MaxValue);
    }
}
