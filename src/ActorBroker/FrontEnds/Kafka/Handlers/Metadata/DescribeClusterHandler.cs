using ActorBroker.Apis;
using ActorBroker.Configuration;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka.Handlers.Metadata;

internal sealed class DescribeClusterHandler(MetadataCache metadata, BrokerOptions options)
    : ApiHandler<DescribeClusterRequest, DescribeClusterResponse>
{
    protected override Rule Permissions => new Rule().Completes((_, response, access) =>
        response with { ClusterAuthorizedOperations = access.AmongOfCluster(response.ClusterAuthorizedOperations) });

    protected override ValueTask<DescribeClusterResponse> HandleAsync(DescribeClusterRequest request, RequestContext context)
    {
        if (request.EndpointType != DescribeClusterRequest.Brokers)
        {
            // The controller runs on a broker and has no address of its own.
            return new(new DescribeClusterResponse
            {
                ErrorCode = request.EndpointType == DescribeClusterRequest.Controllers
                    ? ErrorCode.MismatchedEndpointType
                    : ErrorCode.UnsupportedEndpointType,
                ErrorMessage = "This endpoint is a broker. Request endpoint type 1.",
                EndpointType = request.EndpointType,
            });
        }
        var image = metadata.Shown;
        return new(new DescribeClusterResponse
        {
            ClusterId = image.ClusterId,
            // An operator must see that there is no controller. The Metadata API names a broker instead, because clients need an id.
            ControllerId = metadata.Controller.IsNone ? BrokerId.None : BrokerAddresses.Controller(metadata, options.Id),
            Brokers = [.. (request.IncludeFencedBrokers ? image.DataBrokers : image.ServingBrokers).Select(b =>
            {
                var (host, port) = BrokerAddresses.Of(b, context.Client);
                return new DescribeClusterResponse.Broker(b.Id, host, port, b.Rack, b.IsFenced) { IsDraining = b.IsDraining };
            })],
            ClusterAuthorizedOperations = request.IncludeClusterAuthorizedOperations
                ? AuthorizedOperations.AllOfCluster
                : AuthorizedOperations.NotRequested,
        });
    }
}
