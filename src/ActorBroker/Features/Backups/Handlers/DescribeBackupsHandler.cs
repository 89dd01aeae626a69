using ActorBroker.Apis;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Backups.Handlers;

internal sealed class DescribeBackupsHandler(BackupStatus status) : ApiHandler<DescribeBackupsRequest, DescribeBackupsResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.DescribeConfigs, (_, need) => new(need.Error, []));

    protected override ValueTask<DescribeBackupsResponse> HandleAsync(DescribeBackupsRequest request, RequestContext context) =>
        new(new DescribeBackupsResponse(ErrorCode.None, status.Describe(request.Name)));
}
