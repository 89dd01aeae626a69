using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Sockets;
using ActorBroker.Threads;

namespace ActorBroker.Mirroring.Source;

/// <summary>A read of one source partition. It completes when the source has batches, an error or other bounds to report.</summary>
/// <param name="TopicId">The topic's ID in the source cluster.</param>
/// <param name="LeaderEpoch">The source rejects the fetch in any other epoch, so its log can't be truncated unnoticed.</param>
/// <param name="Known">The bounds that the reader has already seen, or null if any response completes the read.</param>
/// <param name="Result">Receives whole batches only, and a hold on the buffer that contains them.</param>
internal sealed record PendingFetch(
    TopicPartition Partition, TopicId TopicId, Epoch LeaderEpoch, Offset From, (Offset LogStart, Offset HighWatermark)? Known,
    Promise<(FetchResponse.Partition Partition, SocketBuffer Buffer)> Result, CancellationToken Cancellation);
