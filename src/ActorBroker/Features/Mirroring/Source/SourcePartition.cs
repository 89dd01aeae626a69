using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Repair;
using ActorBroker.Sockets;
using ActorBroker.Threads;

namespace ActorBroker.Mirroring.Source;

/// <summary>Reads a partition of another cluster from one leader, in one leader epoch. The first read returns at once, and later ones wait
/// for news. After any failure the source may have another history, so the reader must compare the logs again. Not thread-safe.</summary>
/// <param name="topicId">The topic's ID in the source cluster.</param>
internal sealed class SourcePartition(
    SourceCluster cluster, TopicPartition partition, TopicId topicId, WorkPool pool, CancellationToken cancellation) : ILogSource
{
    private MetadataResponse.Partition? _leader;
    private (Offset LogStart, Offset HighWatermark)? _known;

    /// <summary>The size of the last result, which counts against the budget until the next read.</summary>
    private int _heldBytes;

    /// <summary>Contains the last result. Only the next read releases it: after a failure, the replica may still be appending from
    /// it.</summary>
    private SocketBuffer? _buffer;

    /// <returns>Never null.</returns>
    /// <exception cref="SourceTruncatedException">The source's log ends before the offset.</exception>
    public async Task<SourceBatches?> ReadAsync(Offset from)
    {
        Hold(0);
        _leader ??= await FindLeaderAsync().ConfigureAwait(false);
        while (true)
        {
            _buffer?.Release();
            _buffer = null;
            var fetch = new PendingFetch(partition, topicId, _leader.LeaderEpoch, from, _known, new(pool), cancellation);
            cluster.Fetch(_leader.LeaderId, fetch);
            var ((head, batches), buffer) = await fetch.Result.Task.WaitAsync(cancellation).ConfigureAwait(false);
            _buffer = buffer;
            if (head.ErrorCode is not ErrorCode.OffsetOutOfRange)
            {
                KafkaException.ThrowIfError(head.ErrorCode);
                _known = (head.LogStartOffset, head.HighWatermark);
                Hold(batches.Length);
                return new(from, batches, head.HighWatermark) { LogStart = head.LogStartOffset };
            }
            // Kafka doesn't include the log's bounds in this error.
            var start = await ListOffsetAsync(OffsetQueries.Earliest).ConfigureAwait(false);
            if (start <= from) throw await WhyBeyondEndAsync(from).ConfigureAwait(false);
            from = start;
            _known = null;
        }
    }

    public void Dispose() => Hold(0);

    private void Hold(int bytes)
    {
        cluster.Budget.Hold(bytes - _heldBytes);
        _heldBytes = bytes;
    }

    private async Task<MetadataResponse.Partition> FindLeaderAsync()
    {
        var metadata = await cluster.DescribeAsync(partition.Topic, cancellation).ConfigureAwait(false);
        if (metadata.Topic(partition.Topic) is null or { ErrorCode: ErrorCode.UnknownTopicOrPartition })
            throw new IOException($"Topic '{partition.Topic}' does not exist on the source.");
        if (metadata.RequireTopic(partition.Topic).TopicId != topicId)
            throw new IOException(TopicSelection.RecreatedProblem(partition.Topic));
        return metadata.Partition(partition) is { LeaderId.IsNone: false } found
            ? found
            : throw new IOException($"Partition '{partition}' has no leader on the source.");
    }

    private async Task<Exception> WhyBeyondEndAsync(Offset from)
    {
        var end = await ListOffsetAsync(OffsetQueries.Latest).ConfigureAwait(false);
        // A deposed leader may not know yet that its successor has more records.
        var isLeader = (await FindLeaderAsync().ConfigureAwait(false)).LeaderEpoch == _leader!.LeaderEpoch;
        return end < from && isLeader ? new SourceTruncatedException(end) : new IOException($"The source can't serve offset {from} yet.");
    }

    private async Task<Offset> ListOffsetAsync(long timestamp)
    {
        var results = await OffsetQueries.AtLeaderAsync(cluster.Client, _leader!.LeaderId, [new(partition, timestamp)], cancellation)
            .ConfigureAwait(false);
        if (results.ToList() is not [var (_, result)]) throw new InvalidDataException($"The source listed no offset for '{partition}'.");
        KafkaException.ThrowIfError(result.ErrorCode);
        return result.Offset;
    }
}

/// <summary>The source has lost records that it had committed.</summary>
internal sealed class SourceTruncatedException(Offset end) : IOException($"The source's log ends at offset {end}.")
{
    public Offset End => end;
}
