using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.AclOperation;
using static ActorBroker.Protocol.Kafka.AclResourceType;

namespace ActorBroker.Security.Acls;

/// <summary>The rights for requests about transactions.</summary>
internal static class TransactionRules
{
    public static readonly IApiRule[] All =
    [
        new ApiRule<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(none: new(ErrorCode.None, []))
            .Parts(
                Write, TransactionalId, static request => request.Transactions, static (transaction, _) => transaction.TransactionalId,
                static (request, transactions) => new(transactions), AddRefused)
            // All partitions of a transaction are added, or none. Those that the client could add by themselves have another error.
            .Completes(static (_, response, access) => response with
            {
                Results = Array.ConvertAll(response.Results, result => result with
                {
                    Topics = Array.ConvertAll(result.Topics, topic =>
                        Array.Exists(topic.Partitions, p => p.ErrorCode == ErrorCode.TopicAuthorizationFailed) && access.May(Write, Topic, topic.Name)
                            ? ResultOf(topic.Name, topic.Partitions.Select(p => p.Index), ErrorCode.OperationNotAttempted)
                            : topic),
                }),
            })
            .Parts(
                Write, Topic, static request => request.Transactions,
                static (transaction, access) => transaction.Topics.Select(topic => topic.Name).FirstOrDefault(name => !access.May(Write, Topic, name)),
                static (request, transactions) => new(transactions), AddRefused),
        new ApiRule<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>()
            .Request(Write, TransactionalId, static request => request.TransactionalId, static (_, need) => new(need.Error))
            .Request(Read, Group, static request => request.GroupId, static (_, need) => new(need.Error)),
        new ApiRule<EndTxnRequest, EndTxnResponse>().Request(
            Write, TransactionalId, static request => request.TransactionalId, static (_, need) => new(need.Error)),
        new ApiRule<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(none: new([]))
            .Request(Write, TransactionalId, static request => request.TransactionalId, static (request, need) => new(ErrorsOf(request.Topics, need)))
            .Request(Read, Group, static request => request.GroupId, static (request, need) => new(ErrorsOf(request.Topics, need)))
            .Parts(
                Read, Topic, static request => request.Topics, static (topic, _) => topic.Name,
                static (request, topics) => request with { Topics = topics },
                static (response, refused, need) => response with { Topics = [.. response.Topics, .. ErrorsOf(refused, need)] }),
        // Alter is enough too, for administrators who abort a hanging transaction (KIP-664).
        new ApiRule<WriteTxnMarkersRequest, WriteTxnMarkersResponse>().Request(
            ClusterAction, Cluster,
            static (request, need) => new(Array.ConvertAll(request.Markers, marker => new WriteTxnMarkersResponse.Marker(
                marker.ProducerId, Array.ConvertAll(marker.Topics, topic => ResultOf(topic.Name, topic.Partitions, need.Error))))),
            static (_, access) => access.May(Alter, Cluster, AclMatching.ClusterName)
                || access.Rights.Check(new(ClusterAction, Cluster), AclMatching.ClusterName)),
        new ApiRule<DescribeProducersRequest, DescribeProducersResponse>(none: new([])).Parts(
            Read, Topic, static request => request.Topics, static (topic, _) => topic.Name, static (_, topics) => new(topics),
            static (response, refused, need) => response with
            {
                Topics = [.. response.Topics, .. refused.Select(topic => new DescribeProducersResponse.Topic(topic.Name, Array.ConvertAll(
                    topic.Partitions, p => new DescribeProducersResponse.Partition(p, need.Error, need.Message, []))))],
            }),
        new ApiRule<DescribeTransactionsRequest, DescribeTransactionsResponse>(none: new([]))
            .Parts(
                Describe, TransactionalId, static request => request.TransactionalIds, static (id, _) => id, static (_, ids) => new(ids),
                static (response, refused, need) => response with
                {
                    Transactions = [.. response.Transactions, .. refused.Select(id => new DescribeTransactionsResponse.Transaction(
                        need.Error, id, "", 0, -1, -1, -1, []))],
                })
            .Hides(Describe, Topic, static (_, response, access) => response with
            {
                Transactions = Array.ConvertAll(response.Transactions, transaction => transaction with
                {
                    Topics = Array.FindAll(transaction.Topics, topic => access.May(Describe, Topic, topic.Name)),
                }),
            }),
        new ApiRule<ListTransactionsRequest, ListTransactionsResponse>().Hides(Describe, TransactionalId, static (_, response, access) => response with
        {
            Transactions = Array.FindAll(
                response.Transactions, transaction => access.May(Describe, TransactionalId, transaction.TransactionalId)),
        }),
    ];

    private static AddPartitionsToTxnResponse AddRefused(
        AddPartitionsToTxnResponse response, AddPartitionsToTxnRequest.Transaction[] refused, Need need) => response with
        {
            Results = [.. response.Results, .. refused.Select(transaction => new AddPartitionsToTxnResponse.Result(
            transaction.TransactionalId, Array.ConvertAll(transaction.Topics, topic => ResultOf(topic.Name, topic.Partitions, need.Error))))],
        };

    private static TransactionTopicResult[] ErrorsOf(TxnOffsetCommitRequest.Topic[] topics, Need need) =>
        Array.ConvertAll(topics, topic => ResultOf(topic.Name, topic.Partitions.Select(p => p.Index), need.Error));

    private static TransactionTopicResult ResultOf(string topic, IEnumerable<int> partitions, ErrorCode error) =>
        new(topic, [.. partitions.Select(p => new TransactionPartitionResult(p, error))]);
}
