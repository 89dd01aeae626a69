using ActorBroker.Apis;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Sockets;

namespace ActorBroker.Kafka.Handlers.Connections;

internal sealed class ListConnectionsHandler(ConnectionRegistry connections) : ApiHandler<ListConnectionsRequest, ListConnectionsResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Describe, (_, need) => new(need.Error, []));

    protected override ValueTask<ListConnectionsResponse> HandleAsync(ListConnectionsRequest request, RequestContext context)
    {
        var selected = connections.Of(request.Protocol)
            .Where(each => request.VirtualHost is null || each.Amqp?.VirtualHost == request.VirtualHost);
        return new(new ListConnectionsResponse(ErrorCode.None, [.. selected.Select(each => each.Describe())]));
    }
}

internal sealed class CloseConnectionHandler(ConnectionRegistry connections) : ApiHandler<CloseConnectionRequest, CloseConnectionResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error));

    protected override ValueTask<CloseConnectionResponse> HandleAsync(CloseConnectionRequest request, RequestContext context)
    {
        var isClosed = connections.Close(request.Protocol, request.Name, request.Reason);
        if (isClosed) AuditLog.Changed(context, $"termination of connection '{request.Name}'", ErrorCode.None);
        return new(new CloseConnectionResponse(isClosed ? ErrorCode.None : ErrorCode.ResourceNotFound));
    }
}
