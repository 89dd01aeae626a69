using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;

namespace ActorBroker.Kafka.Handlers.Configs;

/// <summary>Configs that the request does not name return to their defaults.</summary>
internal sealed class AlterConfigsHandler(IController controller) : ApiHandler<AlterConfigsRequest, AlterConfigsResponse>
{
    protected override Rule Permissions => new Rule(none: new([])).Configs(
        AclOperation.AlterConfigs, request => request.Resources, resource => new(resource.ResourceType, resource.ResourceName),
        (request, resources) => request with { Resources = resources },
        (response, refused, need) => response with
        {
            Responses = [.. response.Responses, .. refused.Select(resource =>
                new AlterConfigsResponse.Result(need.Error, need.Message, resource.ResourceType, resource.ResourceName))],
        });

    protected override async ValueTask<AlterConfigsResponse> HandleAsync(AlterConfigsRequest request, RequestContext context)
    {
        var changes = request.Resources.Select(resource => new ConfigChange(
            new ConfigResource(resource.ResourceType, resource.ResourceName),
            // A config without a value returns to its default too.
            [.. resource.Configs.Select(
                c => new ConfigEdit(c.Name, c.Value is null ? ConfigOperation.Delete : ConfigOperation.Set, c.Value))],
            Replace: true));
        var results = await ConfigChanges.AskAsync(controller, context, [.. changes], request.ValidateOnly).ConfigureAwait(false);
        return new AlterConfigsResponse(
            [.. results.Select(r => new AlterConfigsResponse.Result(
                r.Result.Error, r.Result.Message, r.Resource.Type, r.Resource.Name))]);
    }
}

/// <summary>Changes only the named configs. This broker changes the levels of its loggers itself, and the controller all other
/// configs.</summary>
internal sealed class IncrementalAlterConfigsHandler(IController controller, BrokerLoggers loggers)
    : ApiHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>
{
    protected override Rule Permissions => new Rule(none: new([])).Configs(
        AclOperation.AlterConfigs, request => request.Resources, resource => new(resource.ResourceType, resource.ResourceName),
        (request, resources) => request with { Resources = resources },
        (response, refused, need) => response with
        {
            Responses = [.. response.Responses, .. refused.Select(resource =>
                new IncrementalAlterConfigsResponse.Result(need.Error, need.Message, resource.ResourceType, resource.ResourceName))],
        });

    protected override async ValueTask<IncrementalAlterConfigsResponse> HandleAsync(
        IncrementalAlterConfigsRequest request, RequestContext context)
    {
        var changes = request.Resources.Where(resource => !IsLogger(resource)).Select(resource => new ConfigChange(
            new ConfigResource(resource.ResourceType, resource.ResourceName),
            [.. resource.Configs.Select(c => new ConfigEdit(c.Name, c.ConfigOperation, c.Value))],
            Replace: false)).ToImmutableArray();
        var results = changes.IsEmpty
            ? [] : await ConfigChanges.AskAsync(controller, context, changes, request.ValidateOnly).ConfigureAwait(false);
        var next = 0;
        return new IncrementalAlterConfigsResponse(Array.ConvertAll(request.Resources, resource =>
        {
            var result = IsLogger(resource) ? ChangeLevels(resource, request.ValidateOnly, context) : results[next++].Result;
            return new IncrementalAlterConfigsResponse.Result(
                result.Error, result.Message, resource.ResourceType, resource.ResourceName);
        }));
    }

    private ApiResult ChangeLevels(IncrementalAlterConfigsRequest.Resource resource, bool validateOnly, RequestContext context)
    {
        var result = loggers.Check(resource);
        if (validateOnly) return result;
        // The audit entry is written before the change, because the change can switch off the audit log.
        AuditLog.Changed(
            context,
            $"change of {string.Join(", ", resource.Configs.Select(c => c.Name))} on {resource.ResourceType} {resource.ResourceName}",
            result.Error);
        if (result.IsOk) loggers.Change(resource);
        return result;
    }

    private static bool IsLogger(IncrementalAlterConfigsRequest.Resource resource) =>
        resource.ResourceType == ConfigResourceType.BrokerLogger;
}

internal static class ConfigChanges
{
    public static async ValueTask<ImmutableArray<ConfigResult>> AskAsync(
        IController controller, RequestContext context, ImmutableArray<ConfigChange> changes, bool validateOnly)
    {
        var answer = await controller.AskAsync(context, new ControllerCommand.ChangeConfigs(changes, validateOnly), timeoutMs: 0, result =>
            new ControllerCommand.ChangeConfigs.Answer([.. changes.Select(c => new ConfigResult(c.Resource, result))]))
            .ConfigureAwait(false);
        return answer.Resources;
    }
}
