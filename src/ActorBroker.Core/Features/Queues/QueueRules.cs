using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Queues;

/// <summary>The controller's rules for declaring and deleting queues.</summary>
internal sealed class QueueRules : IControllerRules
{
    public Decision? Decide(ClusterState state, ControllerCommand command, ControllerPolicy policy)
    {
        if (command is ControllerCommand.ChangePolicy change) return PolicyRules.Decide(state.Image, change);
        if (command is not (ControllerCommand.DeclareQueue or ControllerCommand.DeleteQueue)) return null;
        var edit = new RouteEdit(state.Image);
        var result = ApiResult.Ok;
        switch (command)
        {
            case ControllerCommand.DeclareQueue c when state.Image.Queue(c.Queue.Name) is null:
                result = Declare(edit, c, policy, state.FirstEpoch);
                if (result.IsOk) result = PolicyMatcher.ApplyToNew(edit, c.Queue.VirtualHost, new(TargetKind.Queue, c.Queue.Name));
                break;
            case ControllerCommand.DeleteQueue c when state.Image.Queue(c.Name) is { } queue && queue.Id == c.Id:
                edit.Delete(queue);
                break;
        }
        return new(result.IsOk ? edit.Finish() : [], new RoutesResponse(result));
    }

    public IEnumerable<InternalReplication> GrowingTopics(MetadataImage image, BrokerSettings settings) =>
        QueueTopics.Replication([.. image.Queues.Values.Where(queue => queue.IsDurable).Select(queue => queue.Name)], image, settings);

    private static ApiResult Declare(RouteEdit edit, ControllerCommand.DeclareQueue command, ControllerPolicy policy, Epoch firstEpoch)
    {
        var settings = policy.Settings;
        var queue = command.Queue;
        var length = queue.Declaration.Length + (queue.Settings.DeadLetterExchange + queue.Settings.DeadLetterKey).Length;
        var count = edit.Image.Routes.UsageOf(queue.User).Queues + 1;
        var limits = RouteLimits.Check("queues", count, BrokerConfigs.MaxQueuesPerUser, length, settings);
        if (!limits.IsOk) return limits;
        var declared = new MetadataEvent.QueueDeclared(queue);
        if (queue.IsDurable)
            return edit.Image.Topic(queue.Name) is { } topic
                ? QueueTopics.Adopt(edit, queue, topic, command.MayAdopt, policy)
                : QueueTopics.Create(edit, declared, queue.Name, queue.Id, new(TopicKind.Queue, queue.Name), settings, firstEpoch);
        if (!edit.Image.IsServing(queue.Home))
            return new(ErrorCode.BrokerNotAvailable, $"Broker {queue.Home} is fenced and can't host a temporary queue.");
        edit.Add(declared);
        return ApiResult.Ok;
    }
}
