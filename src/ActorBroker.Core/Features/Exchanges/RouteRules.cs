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
        var verdict = Verdict.Ok;
        switch (command)
        {
            case ControllerCommand.DeclareExchange c when image.Exchange(c.Exchange.Name) is null:
                verdict = Declare(c.Exchange.AsDeclared(), c.InboxId);
                if (verdict.IsOk)
                    verdict = PolicyMatcher.ApplyToNew(_edit, c.Exchange.VirtualHost, new(TargetKind.Exchange, c.Exchange.Name));
                break;
            case ControllerCommand.CreateInbox c: verdict = CreateInbox(c); break;
            case ControllerCommand.DeleteExchange c when image.Exchange(c.Name) is { } found: verdict = Delete(found, c.IfUnused); break;
            case ControllerCommand.Bind c:
                verdict = Bind(c.Exchange, c.Binding);
                if (verdict.IsOk && c.Binding.Target.Kind == TargetKind.Topic) verdict = ExchangeRules.CheckCycles(_edit.Image, c.Exchange);
                break;
            case ControllerCommand.Unbind c when image.Exchange(c.Exchange) is { } exchange && exchange.Bindings.Contains(c.Binding):
                _edit.Unbind(exchange, c.Binding);
                break;
        }
        return new(verdict.IsOk ? _edit.Finish() : [], new RoutesAnswer(verdict));
    }

    private Verdict Declare(ExchangeImage exchange, TopicId inboxId)
    {
        if (TopicNames.Problem(exchange.Name) is { } problem) return new(ErrorCode.InvalidTopicException, problem);
        if (exchange.Alternate is { Kind: not TargetKind.Exchange })
            return new(ErrorCode.InvalidRequest, "The alternate of a declared exchange must be an exchange.");
        var count = image.Routes.UsageOf(exchange.User).Exchanges + 1;
        var limits = RouteLimits.Check("exchanges", count, BrokerConfigs.MaxExchangesPerUser, exchange.Declaration.Length, policy.Settings);
        if (!limits.IsOk) return limits;
        var declared = new MetadataEvent.ExchangeDeclared(exchange);
        return exchange.DelayTopic is { } inbox
            ? QueueTopics.Create(_edit, declared, inbox, inboxId, new(TopicKind.DelayLog, exchange.Name), policy.Settings, firstEpoch)
            : Accept(declared);
    }

    private Verdict CreateInbox(ControllerCommand.CreateInbox command)
    {
        var name = command.Topic.Name;
        // The last controller created the inbox, but failed before it answered, so the sender has repeated the command.
        if (image.Topic(name)?.Id == command.Topic.Id) return Verdict.Ok;
        var verdict = InboxRules.Create(_edit, command, policy, firstEpoch);
        foreach (var binding in command.Bindings)
        {
            if (!verdict.IsOk) break;
            verdict = binding.Target.Kind == TargetKind.Topic
                ? Bind(name, binding)
                : new(ErrorCode.InvalidRequest, $"A new exchange can be bound only to topics. Bind it to {binding.Target} afterwards.");
        }
        return verdict.IsOk ? ExchangeRules.CheckCycles(_edit.Image, name) : verdict;
    }

    private Verdict Delete(ExchangeImage exchange, bool ifUnused)
    {
        if (ifUnused && !exchange.Bindings.IsEmpty) return new(ErrorCode.InvalidRequest, $"Exchange '{exchange.Label}' is in use.");
        if (exchange.HasOwnTopic && !policy.DeleteTopicEnabled) return TopicRules.DeletionDisabled;
        _edit.Delete(exchange);
        return Verdict.Ok;
    }

    private Verdict Bind(string name, BindingImage binding)
    {
        var target = binding.Target;
        if (_edit.Image.Exchange(name) is not { } exchange) return Missing("exchange", name);
        if (exchange.Bindings.Contains(binding)) return Verdict.Ok;
        var verdict = target.Kind switch
        {
            TargetKind.Queue => image.Queue(target.Name) is null ? Missing("queue", target.Name) : Verdict.Ok,
            TargetKind.Exchange => image.Exchange(target.Name) is null ? Missing("exchange", target.Name) : Verdict.Ok,
            _ => ExchangeRules.CheckBinding(_edit.Image, exchange, binding),
        };
        if (!verdict.IsOk) return verdict;
        var count = _edit.Image.Routes.UsageOf(image.Routes.UserOf(target)).Bindings + RouteTable.WeightOf(binding);
        verdict = RouteLimits.Check("bindings", count, BrokerConfigs.MaxBindingsPerUser, binding.Length, policy.Settings);
        return verdict.IsOk ? Accept(new MetadataEvent.BindingChanged(name, binding, IsBound: true)) : verdict;
    }

    private Verdict Accept(MetadataEvent change)
    {
        _edit.Add(change);
        return Verdict.Ok;
    }

    private static Verdict Missing(string what, string name) => new(ErrorCode.UnknownTopicOrPartition,
        $"The {what} '{name}' does not exist.");
}
