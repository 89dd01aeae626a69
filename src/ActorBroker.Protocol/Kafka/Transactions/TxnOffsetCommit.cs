namespace ActorBroker.Protocol.Kafka;

/// <summary>Commits offsets with a transaction (KIP-447). From v5 on, the producer sends no AddOffsetsToTxn before it (KIP-890).</summary>
[KafkaRequest<TxnOffsetCommitResponse>(28, "0-5", Flexible = "3+")]
internal sealed partial record TxnOffsetCommitRequest(
    string TransactionalId,
    string GroupId,
    long ProducerId,
    short ProducerEpoch,
    TxnOffsetCommitRequest.Topic[] Topics)
{
    /// <summary>The value is -1 if the producer does not know its consumer's generation.</summary>
    [Before(nameof(Topics)), Versions("3+")] public int GenerationId { get; init; } = -1;

    [Before(nameof(Topics)), Versions("3+")] public string MemberId { get; init; } = "";

    [Before(nameof(Topics)), Versions("3+")] public string? GroupInstanceId { get; init; }

    public readonly record struct Topic(string Name, Partition[] Partitions);

    public readonly record struct Partition(
        int Index, Offset CommittedOffset, [Versions("2+")] Epoch CommittedLeaderEpoch, string? CommittedMetadata);
}

internal sealed partial record TxnOffsetCommitResponse(TransactionTopicResult[] Topics, [First] int ThrottleTimeMs = 0);
