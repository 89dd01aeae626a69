using ActorBroker.Protocol;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>A violation of Kafka's guarantees.</summary>
internal abstract record Anomaly;

/// <summary>
/// A replica does not have an acknowledged record, or has it at another offset.
/// </summary>
internal sealed record AcknowledgedMissing(BrokerId Broker, TopicPartition Partition, Offset Offset, string Value) : Anomaly;

/// <summary>The log has a record of an idempotent producer twice.</summary>
internal sealed record Duplicate(BrokerId Broker, TopicPartition Partition, string Value, Offset First, Offset Second) : Anomaly;

/// <summary>The log has two records of a key in another order than they were sent.</summary>
internal sealed record OrderBroken(
    BrokerId Broker, TopicPartition Partition, string Key, string SentFirst, string SentLater) : Anomaly;

/// <summary>The log has a record that no producer sent.</summary>
internal sealed record NeverSent(BrokerId Broker, TopicPartition Partition, Offset Offset, string? Value) : Anomaly;

/// <summary>The log has a gap, or an offset twice.</summary>
internal sealed record NotDense(BrokerId Broker, TopicPartition Partition, Offset Expected, Offset Found) : Anomaly;

/// <summary>A record has a lower leader epoch than the one before it.</summary>
internal sealed record EpochWentBack(BrokerId Broker, TopicPartition Partition, Offset Offset) : Anomaly;

/// <summary>Two replicas have different records at an offset below a high watermark.</summary>
internal sealed record Diverged(TopicPartition Partition, Offset Offset, BrokerId One, BrokerId Other) : Anomaly;

/// <summary>A replica ends below the high watermark of another one.</summary>
internal sealed record EndsTooEarly(BrokerId Broker, TopicPartition Partition, Offset End, Offset HighWatermark) : Anomaly;

/// <summary>A consumer has read a record that the log does not have at the end.</summary>
internal sealed record ConsumedIsGone(string Group, TopicPartition Partition, Offset Offset, string? Value) : Anomaly;

/// <summary>A group has read a record without the one before it.</summary>
internal sealed record ConsumedWithGap(string Group, TopicPartition Partition, Offset Expected, Offset Found) : Anomaly;

/// <summary>A group has never read an acknowledged record.</summary>
internal sealed record NotConsumed(string Group, TopicPartition Partition, Offset Offset, string Value) : Anomaly;

/// <summary>Two members were assigned the same partition in one generation.</summary>
internal sealed record AssignedTwice(string Group, int Generation, TopicPartition Partition, string One, string Other) : Anomaly;

/// <summary>A member got a partition while another one had it.</summary>
internal sealed record OwnedByTwo(string Group, TopicPartition Partition, string One, string Other, long AtNs) : Anomaly;

/// <summary>A member got another assignment than the group's leader had sent for it.</summary>
internal sealed record AssignmentNotPlanned(string Group, int Generation, string Member) : Anomaly;

/// <summary>A group's offset was lower than one that had been acknowledged before the request.</summary>
internal sealed record CommitWentBack(string Group, TopicPartition Partition, Offset Acknowledged, Offset Later) : Anomaly;

/// <summary>A share group got a record again after a member had accepted or rejected it.</summary>
internal sealed record DeliveredAgain(string Group, string Value, string First, string Second) : Anomaly;

/// <summary>A member of a share group got a record while another delivery of it was not over.</summary>
internal sealed record HeldByTwo(string Group, string Value, string First, string Second, long AtNs) : Anomaly;

/// <summary>The delivery count of a record did not grow after a member had released the record.</summary>
internal sealed record DeliveryNotCounted(string Group, string Value, int Released, int Later) : Anomaly;

/// <summary>A share group has neither accepted an acknowledged record nor written it to its dead-letter topic.</summary>
internal sealed record NeverFinished(string Group, TopicPartition Partition, Offset Offset, string Value) : Anomaly;

/// <summary>A record that a share group has accepted is in its dead-letter topic.</summary>
internal sealed record AcceptedAndDiscarded(string Group, string Value) : Anomaly;

/// <summary>Two brokers were leaders in the same epoch.</summary>
internal sealed record TwoLeaders(TopicPartition Partition, Epoch Epoch, BrokerId One, BrokerId Other) : Anomaly;

/// <summary>A leader returned a lower high watermark than before, or than an earlier leader.</summary>
internal sealed record HighWatermarkWentBack(TopicPartition Partition, Offset Earlier, Offset Later, Epoch Epoch) : Anomaly;

/// <summary>A replica is not in sync at the end.</summary>
internal sealed record NotInSync(TopicPartition Partition, BrokerId Missing) : Anomaly;
