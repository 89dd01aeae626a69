namespace ActorBroker.Protocol.Kafka;

/// <summary>Describes the present transaction of each transactional id (KIP-664).</summary>
[KafkaRequest<DescribeTransactionsResponse>(65, "0", Flexible = "0+")]
internal sealed partial record DescribeTransactionsRequest(string[] TransactionalIds);

internal sealed partial record DescribeTransactionsResponse(
    DescribeTransactionsResponse.Transaction[] Transactions, [First] int ThrottleTimeMs = 0)
{
    /// <param name="State">Kafka's name for the state, for example <c>Ongoing</c>.</param>
    /// <param name="StartedAtMs">The time is -1 if the producer has begun no transaction.</param>
    /// <param name="Topics">While the transaction ends, these are the partitions whose marker is missing.</param>
    public readonly record struct Transaction(
        ErrorCode ErrorCode,
        string TransactionalId,
        string State,
        int TimeoutMs,
        long StartedAtMs,
        long ProducerId,
        short ProducerEpoch,
        TransactionTopic[] Topics)
    {
        public static Transaction Failed(ErrorCode error, string transactionalId) => new(error, transactionalId, "", 0, -1, -1, -1, []);
    }
}
