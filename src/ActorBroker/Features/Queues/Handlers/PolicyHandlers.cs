using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;

namespace ActorBroker.Queues.Handlers;

/// <summary>A policy can send the messages of any queue to any exchange, so only an administrator of the cluster may set one.</summary>
internal sealed class AlterPolicyHandler(LocalQueues queues) : ApiHandler<AlterPolicyRequest, AlterPolicyResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<AlterPolicyResponse> HandleAsync(AlterPolicyRequest request, RequestContext context)
    {
        var (host, name, pattern, applyTo, priority, definition) = request;
        var hosts = BrokerConfigs.AmqpVirtualHosts.Of(queues.Parts.Options.Settings);
        if (definition is not null && hosts.Length > 0 && !hosts.Contains(host))
            return new(ErrorCode.ResourceNotFound, $"Virtual host '{host}' is not in amqp.virtual.hosts.");
        var before = Find();
        var command = new ControllerCommand.ChangePolicy(
            host, name, definition is null ? null : new(host, name, pattern, applyTo, priority, definition));
        var result = await queues.ChangeAsync(command, source: context.AsCommandSource()).ConfigureAwait(false);
        AuditLog.Changed(context, command.Describe(), result.Error);
        return new(result.Error, result.Message, Existed: before is not null, IsChanged: before != Find());

        PolicyImage? Find() => queues.Image.Routes.Policies.GetValueOrDefault((host, name));
    }
}

internal sealed class DescribePoliciesHandler(LocalQueues queues) : ApiHandler<DescribePoliciesRequest, DescribePoliciesResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Describe, (_, need) => new(need.Error, []));

    protected override ValueTask<DescribePoliciesResponse> HandleAsync(DescribePoliciesRequest request, RequestContext context)
    {
        var policies =
            from policy in queues.Image.Routes.Policies.Values
            where request.VirtualHost is null || policy.VirtualHost == request.VirtualHost
            select new DescribePoliciesResponse.Policy(
                policy.VirtualHost, policy.Name, policy.Pattern, policy.ApplyTo, policy.Priority, policy.Definition);
        return new(new DescribePoliciesResponse(ErrorCode.None, [.. policies]));
    }
}
