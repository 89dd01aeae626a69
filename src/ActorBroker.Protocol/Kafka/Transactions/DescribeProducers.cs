namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the producers whose state a partition's leader keeps, and their open transactions (KIP-664).</summary>
[KafkaRequest<DescribeProducersResponse>(61, "0", Flexible = "0+")]
internal sealed partial record DescribeProducersRequest(TransactionTopic[] Topics);

internal sealed partial record DescribeProducersResponse(DescribeProducersResponse.Topic[] Topics, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    public readonly record struct Partition(int Index, ErrorCode ErrorCode, string? ErrorMessage, Producer[] ActiveProducers);

    /// <param name="OpenTransaction">The first offset of the producer's open transaction, or none if no transaction is open.</param>
    public readonly record struct Producer(
        long ProducerId, int ProducerEpoch, int LastSequence, long LastTimestampMs, int CoordinatorEpoch, Offset OpenTransaction);
}
