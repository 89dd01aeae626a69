namespace ActorBroker.Protocol.Kafka;

/// <summary>Adds partitions to a transaction. Clients use versions up to 3. From v4 on, a broker can verify partitions
/// (KIP-890).</summary>
[KafkaRequest<AddPartitionsToTxnResponse>(24, "0-5", Flexible = "3+")]
internal sealed partial record AddPartitionsToTxnRequest([SingleItem("0-3")] AddPartitionsToTxnRequest.Transaction[] Transactions)
{
    public readonly record struct Transaction(
        string TransactionalId,
        long ProducerId,
        short ProducerEpoch,
        TransactionTopic[] Topics,
        [Before(nameof(Topics)), Versions("4+")] bool VerifyOnly = false);
}

internal sealed partial record AddPartitionsToTxnResponse(
    [Versions("4+")] ErrorCode ErrorCode,
    [SingleItem("0-3")] AddPartitionsToTxnResponse.Result[] Results,
    [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result([Versions("4+")] string TransactionalId, TransactionTopicResult[] Topics);
}
