namespace ActorBroker.Protocol.Kafka;

/// <summary>Partitions of a topic in the requests and responses about transactions.</summary>
public readonly record struct TransactionTopic(string Name, int[] Partitions);

/// <summary>The results of a topic's partitions.</summary>
public readonly record struct TransactionTopicResult(string Name, TransactionPartitionResult[] Partitions);

public readonly record struct TransactionPartitionResult(int Index, ErrorCode ErrorCode);
