using ActorBroker.Apis;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Queues;

/// <summary>A listener of the protocol that defines the arguments, properties and permissions of queues. It serves the admin APIs with the
/// code that serves its own clients, including the permission checks, quotas and the audit log. Thread-safe.</summary>
internal interface IQueueFrontEnd
{
    Task<AlterTopologyResponse> AlterAsync(AlterTopologyRequest request, RequestContext context);

    Task<PublishMessageResponse> PublishAsync(PublishMessageRequest request, RequestContext context);

    Task<TakeMessagesResponse> TakeAsync(TakeMessagesRequest request, RequestContext context);
}
