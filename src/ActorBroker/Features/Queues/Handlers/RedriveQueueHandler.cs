using ActorBroker.Apis;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Threads;

namespace ActorBroker.Queues.Handlers;

/// <summary>A client needs the permissions with which it could consume and publish the messages itself.</summary>
internal sealed class RedriveQueueHandler(LocalQueues queues) : ApiHandler<RedriveQueueRequest, RedriveQueueResponse>
{
    protected override Rule Rights => new Rule()
        .Request(Right.ReadTopic, request => request.Queue, (_, need) => RedriveQueueResponse.Failed(need.Error, need.Message))
        .Request(
            Right.WriteTopic, (_, need) => RedriveQueueResponse.Failed(need.Error, need.Message),
            (request, access) => Array.TrueForAll(request.Targets, target => access.Rights.Check(Right.WriteTopic, target)));

    protected override async ValueTask<RedriveQueueResponse> HandleAsync(RedriveQueueRequest request, RequestContext context)
    {
        if (queues.Image.Queue(request.Queue) is not { } queue)
            return RedriveQueueResponse.Failed(ErrorCode.UnknownTopicOrPartition, $"Queue '{request.Queue}' does not exist.");
        if (queue.Owner.Length > 0 && request.MaxExamined > 0)
            return RedriveQueueResponse.Failed(
                ErrorCode.InvalidRequest, $"Queue '{queue.Name}' is exclusive, so only its connection can read its messages.");
        var result = new Promise<RedriveActor.Result>(queues.Parts.Environment.Pool);
        queues.Parts.System.ActorSystem.ActorOf(RedriveActor.Props(queue, request, queues, result));
        var (response, publishedBytes) = await result.Task.ConfigureAwait(false);
        if (publishedBytes > 0 && context.Quotas is { } quotas) context.ThrottleFor(quotas.Produced(publishedBytes));
        return response;
    }
}
