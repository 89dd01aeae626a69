using ActorBroker.Appending;
using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Transactions;

/// <summary>Appends the markers that end transactions to the partitions that this broker leads.</summary>
/// <param name="participants">The kinds of coordinators that write in transactions. They receive a message when one has ended.</param>
internal sealed class TransactionMarkers(
    LocalReplicas replicas, LogAppender appender, LocalCoordinators[] participants, TimeProvider time, WorkPool? pool = null)
{
    /// <summary>After this time, the coordinator retries the marker.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <param name="leaderEpoch">Only the leader of this epoch appends the marker. With none, any leader does.</param>
    /// <param name="endsEpoch">See <see cref="AppendRequest.EndsEpoch"/>.</param>
    /// <returns>A task that ends when the marker is committed or refused.</returns>
    public Task<ErrorCode> WriteAsync(
        TopicPartition partition, Epoch leaderEpoch, ProducerIdentity producer, bool commits, int coordinatorEpoch, bool endsEpoch)
    {
        if (!replicas.TryFind(partition.Topic, partition.Partition, out var replica))
            return Task.FromResult(replicas.WhyMissing(partition.Topic, partition.Partition));
        var type = commits ? ControlRecordType.Commit : ControlRecordType.Abort;
        var batch = new ControlRecord(type, coordinatorEpoch)
            .ToBatch(time.GetUtcNow().ToUnixTimeMilliseconds(), producer.Id, producer.Epoch);
        var coordinators = Array.Find(participants, each => each.Topic == partition.Topic);
        var append = new MarkerAppend(coordinators, partition.Partition, producer.Id, pool)
        {
            Batch = batch,
            Acks = -1,
            Timeout = Timeout,
            KnownEpoch = leaderEpoch,
            EndsEpoch = endsEpoch,
        };
        appender.Append(append, replica);
        return append.Done;
    }

    private sealed class MarkerAppend(LocalCoordinators? coordinators, int partition, long producerId, WorkPool? pool)
        : AppendRequest(AppendOrigin.Control)
    {
        private readonly Promise<ErrorCode> _done = new(pool);

        public Task<ErrorCode> Done => _done.Task;

        protected override void Answered()
        {
            // Here, on the replica's thread, the message follows the answers to the offsets of the transaction. A coordinator that starts
            // later reads the marker from the log. After a data loss, the replica may have stored an abort instead of a commit.
            var commits = ControlRecord.Of(Batch.Span) is { Type: ControlRecordType.Commit };
            if (Error == ErrorCode.None && coordinators is not null && coordinators.TryFind(partition, out var coordinator))
                coordinator.Tell(new GroupInput.TransactionEnded(producerId, commits), ActorRefs.NoSender);
            _done.Set(Error);
        }
    }
}
