using ActorBroker.Appending;
using ActorBroker.Journal.Producers;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Copying;

/// <summary>The log of a partition that this broker leads, as a <see cref="PartitionJob"/> sees it. One call at a time. Each method throws
/// an <see cref="IOException"/> or a <see cref="TimeoutException"/> if the replica can't serve it now.</summary>
/// <param name="job">The actor that reads the log.</param>
internal sealed class LocalLog(Leadership leadership, IActorRef job, LogAppender appender, WorkPool pool, CancellationToken cancellation)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public TopicPartition Partition => leadership.Log.Partition;

    public TopicId Topic => leadership.Log.Topic;

    public Epoch LeaderEpoch => leadership.Epoch;

    public Offset LogStart => leadership.Log.LogStart;

    public Offset HighWatermark => leadership.Log.HighWatermark;

    /// <summary>True if compaction keeps only the last record for each key.</summary>
    public bool HasTombstones => leadership.Log.Rules.RequiresKeys;

    public bool IsQueue => leadership.Log.Rules.Kind is TopicKind.Queue;

    /// <summary>True if records may disappear from the middle of the log. A queue's finished messages do so too.</summary>
    public bool IsCompacted => HasTombstones || IsQueue;

    /// <summary>Reads up to the log end, including aborted batches and markers.</summary>
    /// <param name="maxBytes">The first batch may be larger.</param>
    public Task<PartitionJob.Batches> ReadAsync(Offset from, int maxBytes)
    {
        var read = new PartitionJob.Read(from, maxBytes, new(pool));
        job.Tell(read, ActorRefs.NoSender);
        return read.Result.Task.WaitAsync(cancellation);
    }

    /// <summary>Returns the log end and the last batch, which is null if the log is empty.</summary>
    public async Task<(Offset End, RecordBatchHeader? Last)> ReadTailAsync()
    {
        RecordBatchHeader? last = null;
        for (var from = Offset.Max(HighWatermark + -1, Offset.Zero); ;)
        {
            var read = await ReadAsync(from, maxBytes: 1 << 20).ConfigureAwait(false);
            foreach (var batch in new RecordBatches(read.Bytes.Span)) last = batch.Header;
            if (read.Next >= read.LogEnd) return (read.LogEnd, last);
            from = read.Next;
        }
    }

    /// <summary>Returns one entry for each producer with an open transaction.</summary>
    public async Task<List<ProducerSnapshotEntry>> OpenTransactionsAsync()
    {
        var described = await AskAsync<Replica.ProducersDescribed>(Replica.DescribeProducers.Instance).ConfigureAwait(false);
        ThrowIfError(described.Error, "list the open transactions");
        return [.. described.Producers.Where(producer => !producer.OpenTransaction.IsNone).DistinctBy(producer => producer.ProducerId)];
    }

    /// <summary>Appends consecutive batches at their own offsets, and waits until they are committed. After a failure, the log may have
    /// some of the first batches.</summary>
    public Task AppendAsync(List<Memory<byte>> batches)
    {
        cancellation.ThrowIfCancellationRequested();
        if (batches.Count == 0) return Task.CompletedTask;
        var all = new Appends(batches.Count, new(pool));
        foreach (var batch in batches)
        {
            var request = new Append(all) { Batch = batch, Acks = -1, Timeout = Timeout, KnownEpoch = leadership.Epoch };
            request.Traffic = leadership.Log.Traffic;
            appender.Append(request, leadership.Log);
        }
        return all.Result.Task.WaitAsync(cancellation);
    }

    /// <summary>Advances the log start, unless it is there already. The records must be committed.</summary>
    public async Task DeleteBeforeAsync(Offset start)
    {
        if (start <= LogStart) return;
        // If this broker leads again in a later epoch, the same offsets may hold records that were produced after a promotion.
        var delete = new Replica.DeleteRecords(start) { LastEpoch = leadership.Epoch };
        ThrowIfError((await AskAsync<Replica.RecordsDeleted>(delete).ConfigureAwait(false)).Error, "delete expired records");
    }

    private static void ThrowIfError(ErrorCode error, string action)
    {
        if (error is not ErrorCode.None) throw new IOException($"Failed to {action} on this cluster: {error}.");
    }

    private async Task<T> AskAsync<T>(object message)
    {
        cancellation.ThrowIfCancellationRequested();
        try
        {
            return await leadership.Log.Actor.Ask<T>(message, Timeout, cancellation).ConfigureAwait(false);
        }
        catch (AskTimeoutException e)
        {
            throw new TimeoutException($"The local replica of '{Partition}' did not respond.", e);
        }
    }

    /// <summary>The requests of one call. It fails with the first of them that fails.</summary>
    private sealed class Appends(int count, Promise<bool> result)
    {
        private int _unanswered = count;
        private volatile bool _hasFailed;

        public Promise<bool> Result => result;

        public bool HasFailed => _hasFailed;

        public void Complete(AppendRequest request)
        {
            if (_hasFailed) return;
            if (request.Error is not ErrorCode.None)
            {
                _hasFailed = true;
                result.Fail(new IOException($"Failed to store records on this cluster: {request.Message ?? $"{request.Error}."}"));
            }
            else if (Interlocked.Decrement(ref _unanswered) == 0) result.Set(true);
        }
    }

    private sealed class Append(Appends all) : AppendRequest(AppendOrigin.Mirror)
    {
        /// <summary>The offset alone doesn't show this: a promotion's batch may have taken the place of the rejected one.</summary>
        public override bool FollowsRejected => all.HasFailed;

        protected override void Answered() => all.Complete(this);
    }
}
