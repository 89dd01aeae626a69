using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Declares and deletes queues, exchanges and bindings.</summary>
internal sealed class RouteRules(MetadataImage image, ControllerPolicy policy, Epoch firstEpoch)
{
    private readonly RouteEdit _edit = new(image);

    public Decision Decide(ControllerCommand.ChangeRoutes command)
    {
        var verdict = Verdict.Ok;
        switch (command)
        {
            case ControllerCommand.DeclareQueue c when image.Queue(c.Queue.Name) is null:
                verdict = Declare(c.Queue, c.MayAdopt);
                break;
            case ControllerCommand.DeleteQueue c when image.Queue(c.Name) is { } queue && queue.Id == c.Id: _edit.Delete(queue); break;
            case ControllerCommand.DeclareExchange c when image.Exchange(c.Exchange.Name) is null:
                verdict = Declare(c.Exchange.AsDeclared(), c.InboxId);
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

    /// <summary>Adds deletions to other decisions: the temporary queues of a broker that has left.</summary>
    public static Decision After(MetadataImage image, Decision decision)
    {
        if (!decision.Events.Any(change => LostHome(image, change) is not null)) return decision;
        var edit = new RouteEdit(image);
        foreach (var change in decision.Events)
        {
            if (LostHome(image, change) is { } home)
                foreach (var queue in edit.Image.Queues.Values.Where(q => q.Home == home).OrderBy(q => q.Name, StringComparer.Ordinal))
                    edit.Delete(queue);
            edit.Add(change);
        }
        return decision with { Events = edit.Finish() };
    }

    /// <summary>Only a fenced broker can be unregistered, so that event finds no queues.</summary>
    private static BrokerId? LostHome(MetadataImage image, MetadataEvent change) => change switch
    {
        _ when image.Queues.IsEmpty => null,
        MetadataEvent.BrokerChanged { IsFenced: true } e => e.Broker,
        MetadataEvent.BrokerRegistered(var broker) when image.Brokers.GetValueOrDefault(broker.Id)?.Epoch != broker.Epoch => broker.Id,
        _ => null,
    };

    private Verdict Declare(QueueImage queue, bool mayAdopt)
    {
        var length = queue.Declaration.Length + (queue.Settings.DeadLetterExchange + queue.Settings.DeadLetterKey).Length;
        var count = image.Routes.UsageOf(queue.User).Queues + 1;
        if (CheckLimits("queues", count, BrokerConfigs.MaxQueuesPerUser, length) is { IsOk: false } refusal) return refusal;
        var declared = new MetadataEvent.QueueDeclared(queue);
        if (!queue.IsDurable)
            return image.IsServing(queue.Home)
                ? Accept(declared)
                : new(ErrorCode.BrokerNotAvailable, $"Broker {queue.Home} is fenced, so it can't have a temporary queue.");
        return image.Topic(queue.Name) is { } topic
            ? QueueTopics.Adopt(_edit, queue, topic, mayAdopt, policy.Settings)
            : QueueTopics.Create(_edit, declared, queue.Name, queue.Id, new(TopicKind.Queue, queue.Name), policy.Settings, firstEpoch);
    }

    private Verdict Declare(ExchangeImage exchange, TopicId inboxId)
    {
        if (TopicNames.Problem(exchange.Name) is { } problem) return new(ErrorCode.InvalidTopicException, problem);
        if (exchange.Alternate is { Kind: not TargetKind.Exchange })
            return new(ErrorCode.InvalidRequest, "The alternate of a declared exchange must be an exchange.");
        var count = image.Routes.UsageOf(exchange.User).Exchanges + 1;
        if (CheckLimits("exchanges", count, BrokerConfigs.MaxExchangesPerUser, exchange.Declaration.Length) is { IsOk: false } refusal)
            return refusal;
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
        if (ifUnused && !exchange.Bindings.IsEmpty) return new(ErrorCode.InvalidRequest, $"The exchange '{exchange.Label}' is in use.");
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
        verdict = CheckLimits("bindings", count, BrokerConfigs.MaxBindingsPerUser, binding.Length);
        return verdict.IsOk ? Accept(new MetadataEvent.BindingChanged(name, binding, IsBound: true)) : verdict;
    }

    private Verdict CheckLimits(string what, int count, BrokerKey<int> limit, int length) =>
        limit.Of(policy.Settings) is var most && count > most
            ? new(ErrorCode.PolicyViolation, $"A user has at most {most} {what}. Delete some, or raise {limit.Name}.")
        : BrokerConfigs.MaxDeclarationLength.Of(policy.Settings) is var longest && length > longest
            ? new(
                ErrorCode.PolicyViolation,
                $"The arguments need {length} characters, and {BrokerConfigs.MaxDeclarationLength.Name} is {longest}.")
        : Verdict.Ok;

    private Verdict Accept(MetadataEvent change)
    {
        _edit.Add(change);
        return Verdict.Ok;
    }

    private static Verdict Missing(string what, string name) => new(ErrorCode.UnknownTopicOrPartition, $"There is no {what} '{name}'.");
}
