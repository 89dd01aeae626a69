using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Exchanges;

/// <summary>Declares and deletes exchanges and bindings.</summary>
internal sealed class RouteRules(MetadataImage image, ControllerPolicy policy, Epoch firstEpoch)
{
    private readonly RouteEdit _edit = new(image);

    public Decision Decide(ControllerCommand command)
    {
        var result = ApiResult.Ok;
        switch (command)
        {
            case ControllerCommand.DeclareExchange c when image.Exchange(c.Exchange.Name) is null:
                result = Declare(c.Exchange.AsDeclared(), c.InboxId);
                if (result.IsOk)
                    result = PolicyMatcher.ApplyToNew(_edit, c.Exchange.VirtualHost, new(TargetKind.Exchange, c.Exchange.Name));
                break;
            case ControllerCommand.CreateInbox c: result = CreateInbox(c); break;
            case ControllerCommand.DeleteExchange c when image.Exchange(c.Name) is { } found: result = Delete(found, c.IfUnused); break;
            case ControllerCommand.Bind c:
                result = Bind(c.Exchange, c.Binding);
                if (result.IsOk && c.Binding.Target.Kind == TargetKind.Topic) result = ExchangeRules.CheckCycles(_edit.Image, c.Exchange);
                break;
            case ControllerCommand.Unbind c when image.Exchange(c.Exchange) is { } exchange && exchange.Bindings.Contains(c.Binding):
                _edit.Unbind(exchange, c.Binding);
                break;
        }
        return new(result.IsOk ? _edit.Finish() : [], new RoutesResponse(result));
    }

    private ApiResult Declare(ExchangeImage exchange, TopicId inboxId)
    {
        if (TopicNames.Problem(exchange.Name) is { } problem) return new(ErrorCode.InvalidTopicException, problem);
        if (exchange.Alternate is { Kind: not TargetKind.Exchange })
            return new(ErrorCode.InvalidRequest, "An exchange declared over AMQP can use only another exchange as its alternate.");
        var count = image.Routes.UsageOf(exchange.User).Exchanges + 1;
        var limits = RouteLimits.Check("exchanges", count, BrokerConfigs.MaxExchangesPerUser, exchange.Declaration.Length, policy.Settings);
        if (!limits.IsOk) return limits;
        var declared = new MetadataEvent.ExchangeDeclared(exchange);
        return exchange.DelayTopic is { } inbox
            ? QueueTopics.Create(_edit, declared, inbox, inboxId, new(TopicKind.DelayLog, exchange.Name), policy.Settings, firstEpoch)
            : Accept(declared);
    }

    private ApiResult CreateInbox(ControllerCommand.CreateInbox command)
    {
        var name = command.Topic.Name;
        // The last controller created the inbox, but failed before it answered, so the sender has repeated the command.
        if (image.Topic(name)?.Id == command.Topic.Id) return ApiResult.Ok;
        var result = InboxRules.Create(_edit, command, policy, firstEpoch);
        foreach (var binding in command.Bindings)
        {
            if (!result.IsOk) break;
            result = binding.Target.Kind == TargetKind.Topic
                ? Bind(name, binding)
                : new(ErrorCode.InvalidRequest, $"A new exchange can be bound only to topics. Bind it to {binding.Target} afterwards.");
        }
        return result.IsOk ? ExchangeRules.CheckCycles(_edit.Image, name) : result;
    }

    private ApiResult Delete(ExchangeImage exchange, bool ifUnused)
    {
        if (ifUnused && !exchange.Bindings.IsEmpty) return new(ErrorCode.InvalidRequest, $"Exchange '{exchange.Label}' is in use.");
        if (exchange.HasOwnTopic && !policy.DeleteTopicEnabled) return TopicRules.DeletionDisabled;
        _edit.Delete(exchange);
        return ApiResult.Ok;
    }

    private ApiResult Bind(string name, BindingImage binding)
    {
        var target = binding.Target;
        if (_edit.Image.Exchange(name) is not { } exchange) return Missing("exchange", name);
        if (exchange.Bindings.Contains(binding)) return ApiResult.Ok;
        var result = target.Kind switch
        {
            TargetKind.Queue => image.Queue(target.Name) is null ? Missing("queue", target.Name) : ApiResult.Ok,
            TargetKind.Exchange => image.Exchange(target.Name) is null ? Missing("exchange", target.Name) : ApiResult.Ok,
            _ => ExchangeRules.CheckBinding(_edit.Image, exchange, binding),
        };
        if (!result.IsOk) return result;
        var count = _edit.Image.Routes.UsageOf(image.Routes.UserOf(target)).Bindings + RouteTable.WeightOf(binding);
        result = RouteLimits.Check("bindings", count, BrokerConfigs.MaxBindingsPerUser, binding.Length, policy.Settings);
        return result.IsOk ? Accept(new MetadataEvent.BindingChanged(name, binding, IsBound: true)) : result;
    }

    private ApiResult Accept(MetadataEvent change)
    {
        _edit.Add(change);
        return ApiResult.Ok;
    }

    private static ApiResult Missing(string what, string name) => new(ErrorCode.UnknownTopicOrPartition,
        $"The {what} '{name}' does not exist.");
}
