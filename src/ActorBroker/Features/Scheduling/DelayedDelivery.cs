using ActorBroker.Appending;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;

namespace ActorBroker.Scheduling;

/// <summary>Diverts delayed batches to their <see cref="ScheduledTopic"/>, within <c>scheduled.records.max</c>.</summary>
internal sealed class DelayedDelivery(WaitingRecords waiting) : IDelayedDelivery
{
    public TopicPartition DelayLogOf(LocalReplica replica) => new(ScheduledTopic.NameOf(replica.Topic), replica.Partition.Partition);

    public AppendRequest? Divert(AppendRequest producer, long nowMs, long delayMs) => WaitingAppend.Of(producer, nowMs, delayMs);

    /// <summary>Records that are due leave the delay log, so no limit applies to them.</summary>
    public BatchError Admit(LocalReplica replica) => ScheduledTopic.Is(replica.Partition.Topic) ? waiting.Admit(replica.Topic) : default;
}
