using ActorBroker.Core.Groups;
using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Transactions.Handlers;

/// <summary>TxnOffsetCommit: key 28, versions 0-5. The group has the offsets when the transaction is committed.</summary>
internal sealed class TxnOffsetCommitHandler(GroupGateway groups) : ApiHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>
{
    private const short FirstVersionThatAddsPartition = 5;

    protected override async ValueTask<TxnOffsetCommitResponse> HandleAsync(TxnOffsetCommitRequest request, RequestContext context)
    {
        var version = context.Version;
        var commits = new List<OffsetToCommit>();
        foreach (var topic in request.Topics)
        {
            foreach (var each in topic.Partitions)
            {
                var partition = new TopicPartition(topic.Name, each.Index);
                if (groups.Exists(partition)) commits.Add(new(partition, each.CommittedOffset, each.CommittedLeaderEpoch, each.CommittedMetadata));
            }
        }
        var transaction = new OffsetTransaction(
            request.TransactionalId, new(request.ProducerId, request.ProducerEpoch), AddsPartition: version >= FirstVersionThatAddsPartition);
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
        return new(Array.ConvertAll(request.Topics, topic => new TransactionTopicResult(
            topic.Name, Array.ConvertAll(topic.Partitions, each => new TransactionPartitionResult(
                each.Index, results.GetValueOrDefault(new(topic.Name, each.Index), ErrorCode.UnknownTopicOrPartition))))));
    }
}
