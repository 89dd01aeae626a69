using ActorBroker.Apis;
using ActorBroker.Modules;

namespace ActorBroker.Transactions.Handlers;

/// <summary>Creates the handlers of the APIs of producers and their transactions.</summary>
internal static class TransactionApis
{
    public static IApiHandler[] All(BrokerParts parts, CoordinatorGateways gateways, TransactionMarkers markers) =>
    [
        new InitProducerIdHandler(gateways.ProducerIds, gateways.Transactions),
        new AddPartitionsToTxnHandler(gateways.Transactions, parts.Metadata),
        new AddOffsetsToTxnHandler(gateways.Transactions, parts.Metadata, gateways.InternalTopics),
        new EndTxnHandler(gateways.Transactions, gateways.ProducerIds),
        new TxnOffsetCommitHandler(gateways.Groups),
        new WriteTxnMarkersHandler(markers),
        new DescribeProducersHandler(parts.Replicas),
        new DescribeTransactionsHandler(gateways.Transactions),
        new ListTransactionsHandler(gateways.Transactions, parts.Environment.Time),
    ];
}
