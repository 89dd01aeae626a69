using ActorBroker.Apis;
using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Mirroring.Handlers;

/// <summary>The broker compares the logs itself, because only it has the credentials for the source.</summary>
/// <param name="runner">Returns the <see cref="MirrorRunner"/>.</param>
internal sealed class VerifyMirrorHandler(MirrorEnvironment environment, Func<IActorRef> runner)
    : ApiHandler<VerifyMirrorRequest, VerifyMirrorResponse>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<VerifyMirrorResponse> HandleAsync(VerifyMirrorRequest request, RequestContext context)
    {
        var image = environment.Image;
        if (image.Mirrors.Mirror(request.Name) is not { } mirror)
            return new(ErrorCode.ResourceNotFound, MirrorRules.NotFound(request.Name).Message);
        if (mirror.IsRestore)
            return new(ErrorCode.InvalidRequest, $"Mirror '{mirror.Name}' is a restore, which verifies each object as it reads it.");
        var partition = new TopicPartition(request.Topic, request.Partition);
        if (TopicSelection.OwnTopic(image, mirror, request.Topic) is not { } topic || image.Partition(partition) is null)
            return new(ErrorCode.ResourceNotFound, $"Mirror '{mirror.Name}' has no partition '{partition}'.");
        if (request.FromOffset < Offset.Zero) return new(ErrorCode.InvalidRequest, "The offset must not be negative.");

        var verify = new MirrorRunner.Verify(topic.Topic, request, new(environment.Pool));
        runner().Tell(verify, ActorRefs.NoSender);
        try
        {
            return await verify.Result.Task.WaitAsync(Timeout, environment.Time, context.Closed).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new(ErrorCode.RequestTimedOut, "The source did not respond in time.");
        }
    }
}
