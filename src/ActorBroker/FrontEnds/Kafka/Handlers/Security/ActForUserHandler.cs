using System.Net;
using ActorBroker.Apis;
using ActorBroker.Configuration;
using ActorBroker.Core.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka.Handlers.Security;

/// <summary>ActForUser, an API of ActorBroker. It needs Alter for the cluster, with which a client could give itself any permission by an
/// ACL too.</summary>
internal sealed class ActForUserHandler(BrokerOptions options) : ApiHandler<ActForUserRequest, ActForUserResponse>
{
    /// <summary>Other brokers use the first listener if none has the configured name.</summary>
    private readonly string? _betweenBrokers =
        (options.Listeners.FirstOrDefault(each => each.Name == options.InterBroker.Listener) ?? options.Listeners.FirstOrDefault())?.Name;

    protected override Rule Permissions => new Rule()
        .Cluster(AclOperation.ClusterAction, (_, need) => new(need.Error))
        .Cluster(AclOperation.Alter, (_, need) => new(need.Error));

    protected override ValueTask<ActForUserResponse> HandleAsync(ActForUserRequest request, RequestContext context)
    {
        if (context.Client.Listener != _betweenBrokers) return new(new ActForUserResponse(ErrorCode.ClusterAuthorizationFailed));
        if (!IPAddress.TryParse(request.Host, out var address)) return new(new ActForUserResponse(ErrorCode.InvalidRequest));
        context.ActFor(request.User is null ? KafkaPrincipal.Anonymous : new(KafkaPrincipal.User, request.User), AddressText.Of(address));
        return new(new ActForUserResponse(ErrorCode.None));
    }
}
