using ActorBroker.Apis;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Journal.Epochs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;

namespace ActorBroker.Kafka.Handlers.Replicas;

/// <summary>Finds the end offset of a leader epoch, so that a consumer detects truncation.</summary>
internal sealed class OffsetForLeaderEpochHandler(LocalReplicas replicas)
    : ApiHandler<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>
{
    protected override Rule Permissions => new Rule(none: new([])).Parts(
        Permission.DescribeTopic, request => request.Topics, (topic, _) => topic.Name,
        (request, topics) => request with { Topics = topics },
        (response, refused, need) => response with
        {
            Topics = [.. response.Topics, .. refused.Select(topic => new OffsetForLeaderEpochResponse.Topic(topic.Name, Array.ConvertAll(
                topic.Partitions, p => new OffsetForLeaderEpochResponse.Partition(need.Error, p.Index, Epoch.None, Offset.None))))],
        });

    protected override OffsetForLeaderEpochRequest WithoutRepeats(OffsetForLeaderEpochRequest request) => request with
    {
        Topics = RequestDuplicates.Once(request.Topics, t => t.Name, t => t.Partitions, p => p.Index, (t, p) => t with { Partitions = p }),
    };

    protected override async ValueTask<OffsetForLeaderEpochResponse> HandleAsync(
        OffsetForLeaderEpochRequest request, RequestContext context) =>
        new(await request.Topics.ByTopicAsync(
            topic => topic.Partitions.Select(partition => FindAsync(topic.Name, partition)),
            (topic, found) => new OffsetForLeaderEpochResponse.Topic(topic.Name, found)).ConfigureAwait(false));

    private async Task<OffsetForLeaderEpochResponse.Partition> FindAsync(
        string topic, OffsetForLeaderEpochRequest.Partition requested)
    {
        var question = new Replica.FindEpochEnd(requested.LeaderEpoch, requested.CurrentLeaderEpoch);
        var found = await replicas.AskAsync(
            topic, requested.Index, question, static error => new Replica.EpochEndFound(error, EpochEnd.Unknown))
                .ConfigureAwait(false);
        return new(found.Error, requested.Index, found.End.Epoch, found.End.EndOffset);
    }
}
