using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;

namespace ActorBroker.Amqp.Topology;

/// <summary>What a channel must do next for a method about queues, exchanges or bindings.</summary>
internal abstract record Step
{
    public sealed record Answer(Method? Method) : Step;

    /// <param name="What">The text for the audit log, or null if the operation changes nothing.</param>
    public sealed record Ask(QueueImage Queue, QueueOperation Operation, string? What, Func<QueueResponse, Step> Then) : Step;

    /// <param name="What">The text for the audit log.</param>
    /// <param name="Then">Runs when this broker's metadata have the change.</param>
    public sealed record Change(ControllerCommand.ChangeRoutes Command, string What, Func<Step> Then) : Step
    {
        /// <summary>An outage ends the connection, because clients recover from that by themselves, perhaps at another broker.</summary>
        public Step After(ApiResult result) => result.IsOk ? Then() : throw (result.Error switch
        {
            ErrorCode.UnknownTopicOrPartition => ReplyCode.NotFound,
            ErrorCode.RequestTimedOut or ErrorCode.BrokerNotAvailable => ReplyCode.InternalError,
            _ => ReplyCode.PreconditionFailed,
        }).Because(result.Message ?? $"{What}: {result.Error}");
    }
}
