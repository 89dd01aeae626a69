using ActorBroker.Apis;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Queues.Handlers;

/// <summary>A client needs the permissions with which it could consume and publish the messages itself.</summary>
internal sealed class RedriveQueueHandler(LocalQueues queues) : ApiHandler<RedriveQueueRequest, RedriveQueueResponse>
{
    protected override Rule Permissions => new Rule()
        .Request(Permission.ReadTopic, request => request.Queue, (_, need) => RedriveQueueResponse.Failed(need.Error, need.Message))
        .Request(
            Permission.WriteTopic, (_, need) => RedriveQueueResponse.Failed(need.Error, need.Message),
            (request, access) => Array.TrueForAll(request.Targets, target => access.Permissions.Check(Permission.WriteTopic, target)));

    protected override async ValueTask<RedriveQueueResponse> HandleAsync(RedriveQueueRequest request, RequestContext context)
    {
        if (QueueRedrive.ProblemWith(request) is { } problem) return RedriveQueueResponse.Failed(ErrorCode.InvalidRequest, problem);
        if (queues.Image.Queue(request.Queue) is not { } queue)
            return RedriveQueueResponse.Failed(ErrorCode.UnknownTopicOrPartition, $"Queue '{request.Queue}' does not exist.");
        if (queue.Owner.Length > 0 && request.MaxExamined > 0)
            return RedriveQueueResponse.Failed(
                ErrorCode.InvalidRequest, $"Queue '{queue.DisplayName()}' is exclusive, so only its connection can read its messages.");
        var redrive = new QueueRedrive(request, ObstacleOf) { DisplayNameOf = name => queues.Image.Queue(name)?.DisplayName() ?? name };
        var timeout = TimeSpan.FromMilliseconds(request.TimeoutMs);
        var (result, publishedBytes) = await queues.ScanAsync(queue, redrive, timeout).ConfigureAwait(false);
        if (publishedBytes > 0 && context.Quotas is { } quotas) context.ThrottleFor(quotas.Produced(publishedBytes));
        return result.IsOk ? redrive.ToResponse() : RedriveQueueResponse.Failed(result.Error, result.Message);
    }

    private string? ObstacleOf(string origin)
    {
        var image = queues.Image;
        if (image.Topic(origin) is null) return image.Queue(origin) is null ? $"came from '{origin}', which does not exist," : null;
        var result = TopicKindRules.Check(image, origin, TopicOperation.RedriveTo, ErrorCode.PolicyViolation);
        return result.IsOk ? null : $"could not be sent back ({result.Message})";
    }
}
