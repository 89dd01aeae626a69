namespace ActorBroker.Protocol.Kafka;

/// <summary>Partitions of a topic in the requests and responses about transactions.</summary>
internal readonly record struct TransactionTopic(string Name, int[] Partitions);

/// <summary>The results of a topic's partitions.</summary>
internal readonly record struct TransactionTopicResult(string Name, TransactionPartitionResult[] Partitions);

internal readonly record struct TransactionPartitionResult(int Index, ErrorCode ErrorCode);
