using ActorBroker.Apis;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Queues.Handlers;

/// <summary>Passes a request to an <see cref="IQueueFrontEnd"/>. The permissions depend on the request's arguments, so the front end checks
/// them, as it does for its own clients.</summary>
internal abstract class FrontEndHandler<TRequest, TResponse>(LocalQueues queues) : ApiHandler<TRequest, TResponse>
    where TRequest : class, IRequest<TRequest, TResponse>
    where TResponse : class, IWireValue<TResponse>
{
    protected override Rule Permissions => Rule.Anyone;

    protected abstract Task<TResponse> PassAsync(IQueueFrontEnd frontEnd, TRequest request, RequestContext context);

    protected abstract TResponse Failed(ErrorCode error, string message);

    protected override async ValueTask<TResponse> HandleAsync(TRequest request, RequestContext context)
    {
        if (queues.FrontEnds is not [var frontEnd, ..])
            return Failed(ErrorCode.ListenerNotFound, $"Broker {queues.Self} has no AMQP listener.");
        // Without the lease, this broker may lack a new binding, and would confirm a message that a bound queue does not have.
        if (!queues.Parts.Metadata.Lease.IsHeld)
            return Failed(ErrorCode.BrokerNotAvailable, $"Broker {queues.Self} can't reach its cluster.");
        return await PassAsync(frontEnd, request, context).ConfigureAwait(false);
    }
}

internal sealed class AlterTopologyHandler(LocalQueues queues) : FrontEndHandler<AlterTopologyRequest, AlterTopologyResponse>(queues)
{
    protected override Task<AlterTopologyResponse> PassAsync(
        IQueueFrontEnd frontEnd, AlterTopologyRequest request, RequestContext context) => frontEnd.AlterAsync(request, context);

    protected override AlterTopologyResponse Failed(ErrorCode error, string message) => new(error, message, []);
}

internal sealed class PublishMessageHandler(LocalQueues queues) : FrontEndHandler<PublishMessageRequest, PublishMessageResponse>(queues)
{
    protected override Task<PublishMessageResponse> PassAsync(
        IQueueFrontEnd frontEnd, PublishMessageRequest request, RequestContext context) => frontEnd.PublishAsync(request, context);

    protected override PublishMessageResponse Failed(ErrorCode error, string message) => new(error, message, IsRouted: false);
}

internal sealed class TakeMessagesHandler(LocalQueues queues) : FrontEndHandler<TakeMessagesRequest, TakeMessagesResponse>(queues)
{
    protected override Task<TakeMessagesResponse> PassAsync(IQueueFrontEnd frontEnd, TakeMessagesRequest request, RequestContext context) =>
        frontEnd.TakeAsync(request, context);

    protected override TakeMessagesResponse Failed(ErrorCode error, string message) => TakeMessagesResponse.Failed(error, message);
}
