using ActorBroker.Apis;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;

namespace ActorBroker.Kafka.Handlers.Replicas;

/// <summary>Finds the first and last offsets of partitions, and offsets by timestamp.</summary>
internal sealed class ListOffsetsHandler(LocalReplicas replicas) : ApiHandler<ListOffsetsRequest, ListOffsetsResponse>
{
    private const short FirstVersionWithOffsetNotAvailable = 5;

    /// <summary>The replica id of a client that reads up to the log end offset of any replica.</summary>
    private const int AnyReplica = -2;

    protected override Rule Permissions => new Rule(none: new([])).Parts(
        Permission.DescribeTopic, request => request.Topics, (topic, _) => topic.Name,
        (request, topics) => request with { Topics = topics },
        (response, refused, need) => response with
        {
            Topics = [.. response.Topics, .. refused.Select(topic => new ListOffsetsResponse.Topic(
                topic.Name, Array.ConvertAll(topic.Partitions, p => ListOffsetsResponse.Partition.None(p.Index, need.Error))))],
        });

    protected override async ValueTask<ListOffsetsResponse> HandleAsync(ListOffsetsRequest request, RequestContext context)
    {
        // Kafka refuses a partition that a request names twice. Each search by a timestamp may read and decompress a batch.
        var counts = request.Topics.SelectMany(t => t.Partitions, (t, p) => (t.Name, p.Index)).CountBy(each => each).ToDictionary();
        return new(await request.Topics.ByTopicAsync(
            topic => topic.Partitions.Select(p => counts[(topic.Name, p.Index)] == 1
                ? FindAsync(topic.Name, p, request, context.Version)
                : Task.FromResult(ListOffsetsResponse.Partition.None(p.Index, ErrorCode.InvalidRequest))),
            (topic, found) => new ListOffsetsResponse.Topic(topic.Name, found)).ConfigureAwait(false));
    }

    private async Task<ListOffsetsResponse.Partition> FindAsync(
        string topic, ListOffsetsRequest.Partition requested, ListOffsetsRequest request, short version)
    {
        if (version < FirstVersionWith(requested.Timestamp))
            return ListOffsetsResponse.Partition.None(requested.Index, ErrorCode.UnsupportedVersion);
        var question = new Replica.FindOffset(
            requested.Timestamp, requested.CurrentLeaderEpoch, request.IsolationLevel == IsolationLevel.ReadCommitted)
        {
            ToLogEnd = request.ReplicaId != BrokerId.None,
            MayReadFollower = request.ReplicaId.Value == AnyReplica,
        };
        var found = await replicas.AskAsync(topic, requested.Index, question, Replica.OffsetFound.Refused, request.TimeoutMs)
            .ConfigureAwait(false);
        if (request.NeedsConfirmedLeader && !replicas.Lease.IsConfirmed) found = Replica.OffsetFound.Refused(ErrorCode.NotLeaderOrFollower);
        var error = found.Error is ErrorCode.OffsetNotAvailable && version < FirstVersionWithOffsetNotAvailable
            ? ErrorCode.LeaderNotAvailable
            : found.Error;
        return new(requested.Index, error, found.TimestampMs, found.Offset, found.Epoch)
        {
            OldStyleOffsets = version == 0 && error == ErrorCode.None && requested.MaxNumOffsets > 0 ? [found.Offset] : [],
        };
    }

    /// <summary>No version allows other negative numbers.</summary>
    private static short FirstVersionWith(long timestamp) => timestamp switch
    {
        ListOffsetsRequest.EarliestTimestamp or ListOffsetsRequest.LatestTimestamp => 0,
        >= 0 => 1,
        ListOffsetsRequest.MaxTimestamp => 7,
        ListOffsetsRequest.EarliestLocalTimestamp => 8,
        ListOffsetsRequest.LatestTieredTimestamp => 9,
        ListOffsetsRequest.EarliestPendingUploadTimestamp => 11,
        _ => short.MaxValue,
    };
}
