using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Queues.Handlers;

internal sealed class DescribeQueuesHandler(LocalQueues queues) : ApiHandler<DescribeQueuesRequest, DescribeQueuesResponse>
{
    protected override Rule Permissions => new Rule().Hides(Permission.DescribeTopic, (_, all, access) =>
        all with { Queues = Array.FindAll(all.Queues, queue => access.Permissions.Has(Permission.DescribeTopic, queue.Name)) });

    protected override ValueTask<DescribeQueuesResponse> HandleAsync(DescribeQueuesRequest request, RequestContext context)
    {
        var image = queues.Image;
        var described =
            from queue in Select(image, request)
            let broker = QueuePlace.Of(queue, image)!.Value.Address.Broker
            where broker == queues.Self || !request.OnlyLocal
            select new DescribeQueuesResponse.Queue(
                queue.Name, queue.VirtualHost, queue.Label, queue.IsDurable, IsExclusive: queue.Owner.Length > 0, queue.Settings.AutoDelete,
                queue.Declaration, broker, broker == queues.Self ? queues.Gauges.Read(queue) : null, queue.Policy?.Name);
        return new(new DescribeQueuesResponse([.. described]));
    }

    private static IEnumerable<QueueImage> Select(MetadataImage image, DescribeQueuesRequest request)
    {
        if (request is { VirtualHost: { } host, Label: { } label }) return image.Queue(QueueNames.Of(host, label)) is { } one ? [one] : [];
        return image.Queues.Values.Where(queue =>
            (request.VirtualHost is null || queue.VirtualHost == request.VirtualHost)
            && (request.Label is null || queue.Label == request.Label));
    }
}
