using ActorBroker.Apis;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Groups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Transactions.Handlers;

/// <summary>Stores offsets that take effect in the group when the transaction is committed.</summary>
internal sealed class TxnOffsetCommitHandler(GroupGateway groups) : ApiHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>
{
    private const short FirstVersionThatAddsPartition = 5;

    protected override Rule Permissions => new Rule(none: new([]))
        .Request(
            Permission.WriteTransactionalId, request => request.TransactionalId, (request, need) => new(ErrorsOf(request.Topics, need)))
        .Request(Permission.ReadGroup, request => request.GroupId, (request, need) => new(ErrorsOf(request.Topics, need)))
        .Parts(
            Permission.ReadTopic, request => request.Topics, (topic, _) => topic.Name,
            (request, topics) => request with { Topics = topics },
            (response, refused, need) => response with { Topics = [.. response.Topics, .. ErrorsOf(refused, need)] });

    protected override async ValueTask<TxnOffsetCommitResponse> HandleAsync(TxnOffsetCommitRequest request, RequestContext context)
    {
        if (TransactionalIds.IsForBroker(request.TransactionalId))
            return new(Array.ConvertAll(request.Topics, topic => TransactionErrors.Of(
                topic.Name, topic.Partitions.Select(p => p.Index), _ => ErrorCode.InvalidRequest)));
        var version = context.Version;
        var commits = new List<OffsetToCommit>();
        foreach (var topic in request.Topics)
        {
            foreach (var each in topic.Partitions)
            {
                var partition = new TopicPartition(topic.Name, each.Index);
                if (groups.Exists(partition))
                    commits.Add(new(partition, each.CommittedOffset, each.CommittedLeaderEpoch, each.CommittedMetadata));
            }
        }
        var transaction = new OffsetTransaction(
            request.TransactionalId, new(request.ProducerId, request.ProducerEpoch),
            AddsPartition: version >= FirstVersionThatAddsPartition);
        var reply = commits.Count == 0 ? new GroupReply.Committed(ErrorCode.None, []) : await groups.CallAsync(
            request.GroupId,
            ticket => new GroupInput.CommitOffsets(
                ticket, request.MemberId, request.GroupInstanceId, request.GenerationId, Retention: null, [.. commits])
            {
                Transaction = transaction,
            },
            context.Closed).ConfigureAwait(false);

        var results = new Dictionary<TopicPartition, ErrorCode>();
        for (var i = 0; i < commits.Count; i++)
        {
            var result = reply is GroupReply.Committed { Error: ErrorCode.None } committed ? committed.Results[i] : reply.Error;
            // These versions do not have STALE_MEMBER_EPOCH, and Java's producer would not recover from that error (KAFKA-20444).
            if (result is ErrorCode.StaleMemberEpoch) result = ErrorCode.IllegalGeneration;
            results[commits[i].Partition] = TransactionErrors.For(result, knowsFenced: true, knowsAbortable: version >= 4);
        }
        return new(Array.ConvertAll(request.Topics, topic => TransactionErrors.Of(
            topic.Name, topic.Partitions.Select(p => p.Index), p => results.GetValueOrDefault(p, ErrorCode.UnknownTopicOrPartition))));
    }

    private static TransactionTopicResult[] ErrorsOf(TxnOffsetCommitRequest.Topic[] topics, Need need) =>
        Array.ConvertAll(topics, topic => TransactionErrors.Of(topic.Name, topic.Partitions.Select(p => p.Index), _ => need.Error));
}
