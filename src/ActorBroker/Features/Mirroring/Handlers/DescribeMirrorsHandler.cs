using ActorBroker.Apis;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Mirroring.Handlers;

internal sealed class DescribeMirrorsHandler(MirrorStatus status) : ApiHandler<DescribeMirrorsRequest, DescribeMirrorsResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.DescribeConfigs, (_, need) => new(need.Error, []));

    protected override ValueTask<DescribeMirrorsResponse> HandleAsync(DescribeMirrorsRequest request, RequestContext context) =>
        new(new DescribeMirrorsResponse(ErrorCode.None, status.Describe(request.Name)));
}
