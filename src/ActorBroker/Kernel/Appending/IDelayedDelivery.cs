using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;

namespace ActorBroker.Appending;

/// <summary>Diverts the batches of topics with <c>delivery.delay.ms</c> to the log in which they wait. <see cref="LogAppender"/> calls it
/// only for such topics, on the writer's thread.</summary>
internal interface IDelayedDelivery
{
    /// <summary>The partition in which the delayed records of this replica wait.</summary>
    TopicPartition DelayLogOf(LocalReplica replica);

    /// <summary>Creates the append to the delay log. That append answers the producer's request.</summary>
    /// <param name="producer">The producer's request, which has passed the topic's other rules.</param>
    /// <returns>Null if the batch can't be delayed. The producer's request has been rejected then.</returns>
    AppendRequest? Divert(AppendRequest producer, long nowMs, long delayMs);

    /// <summary>Checks the limit of delayed records for a batch of <see cref="AppendOrigin.Delayed"/> that enters this replica.</summary>
    BatchError Admit(LocalReplica replica);
}
