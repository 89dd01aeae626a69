namespace ActorBroker.Protocol.Kafka;

/// <summary>Ends transactions in single partitions (KIP-1228). Tools use it for a transaction that its coordinator has lost.</summary>
[KafkaRequest<WriteTxnMarkersResponse>(27, "1-2", Flexible = "1+")]
internal sealed partial record WriteTxnMarkersRequest(WriteTxnMarkersRequest.Marker[] Markers)
{
    /// <param name="Commits">False aborts the transaction.</param>
    public readonly record struct Marker(
        long ProducerId,
        short ProducerEpoch,
        bool Commits,
        TransactionTopic[] Topics,
        int CoordinatorEpoch,
        [Versions("2+")] sbyte TransactionVersion = 0);
}

internal sealed partial record WriteTxnMarkersResponse(WriteTxnMarkersResponse.Marker[] Markers)
{
    public readonly record struct Marker(long ProducerId, TransactionTopicResult[] Topics);
}
