using ActorBroker.Apis;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Shares.Handlers;

internal sealed class ShareAcknowledgeHandler(ShareSessions sessions, ShareAcknowledgements acknowledgements)
    : ApiHandler<ShareAcknowledgeRequest, ShareAcknowledgeResponse>
{
    protected override Rule Permissions => new Rule()
        .Request(
            Permission.ReadGroup, request => request.GroupId, (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message })
        .Parts(
            Permission.ReadTopic, request => request.Topics, (topic, access) => access.NameOf("", topic.TopicId),
            (request, topics) => request with { Topics = topics },
            (response, refused, need) => response with
            {
                Responses = [.. response.Responses, .. refused.Select(topic => new ShareAcknowledgeResponse.Topic(
                    topic.TopicId, Array.ConvertAll(topic.Partitions, p => new ShareAcknowledgeResponse.Partition(
                        p.PartitionIndex, need.Error, null, new(BrokerId.None, Epoch.None)))))],
            });

    protected override async ValueTask<ShareAcknowledgeResponse> HandleAsync(ShareAcknowledgeRequest request, RequestContext context)
    {
        // Only a fetch opens a session.
        if (request.ShareSessionEpoch == 0) return new() { ErrorCode = ErrorCode.InvalidShareSessionEpoch };
        var error = sessions.Begin(request.GroupId, request.MemberId, request.ShareSessionEpoch, context, out var session);
        if (error is not ErrorCode.None) return new() { ErrorCode = error };
        var results = await acknowledgements.SendAsync(session, request.Topics, context.Closed).ConfigureAwait(false);
        if (request.ShareSessionEpoch < 0) sessions.End(session);
        var partitions = results.ConvertAll(result => (result.Partition.Topic, Answer: new ShareAcknowledgeResponse.Partition(
            result.Partition.Partition, result.Error, null, acknowledgements.LeaderOf(result.Partition, result.Error))));
        return new()
        {
            AcquisitionLockTimeoutMs = acknowledgements.LockTimeoutMsOf(session.Group),
            Responses = [.. partitions.GroupBy(each => each.Topic, each => each.Answer)
                .Select(topic => new ShareAcknowledgeResponse.Topic(topic.Key, [.. topic]))],
            NodeEndpoints = acknowledgements.AddressesOf(partitions.Select(each => each.Answer.CurrentLeader), context.Client),
        };
    }
}
