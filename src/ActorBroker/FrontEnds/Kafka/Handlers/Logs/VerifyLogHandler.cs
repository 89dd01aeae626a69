using ActorBroker.Apis;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Logs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Kafka.Handlers.Logs;

/// <summary>Scrubs part of a local replica on demand, and reports damage to the replica, which starts the repair.</summary>
/// <remarks>No state is kept between requests, so a transaction that spans two requests is not checked against its index.</remarks>
internal sealed class VerifyLogHandler(DataDirectories directories, LocalReplicas replicas, DiskQueues disks, TimeProvider time)
    : ApiHandler<VerifyLogRequest, VerifyLogResponse>
{
    private const int MaxConcurrentRequests = 2;
    private const int MaxBytes = 32 << 20;
    private static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(1);

    /// <summary>The number of requests that are reading from a disk or being rejected.</summary>
    private int _running;

    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<VerifyLogResponse> HandleAsync(VerifyLogRequest request, RequestContext context)
    {
        if (!replicas.TryFind(request.Topic, request.Partition, out var replica))
            return replicas.WhyMissing(request.Topic, request.Partition) == ErrorCode.UnknownTopicOrPartition
                ? new(ErrorCode.UnknownTopicOrPartition, "The partition does not exist.")
                : Unavailable();
        if (replica.IsOffline) return new(ErrorCode.KafkaStorageError, "The replica is offline because of a storage error.");
        foreach (var directory in directories.Healthy)
        {
            if (directory.LogOf(replica.Partition) is not { } log || log.TopicId != replica.Topic) continue;
            var offsets = new OffsetRange(request.FromOffset, request.ToOffset);
            if (offsets.IsEmpty) return Describe(log) with { NextOffset = offsets.From };
            try
            {
                return Interlocked.Increment(ref _running) > MaxConcurrentRequests
                    ? new(ErrorCode.ThrottlingQuotaExceeded, "The broker is busy with other verifications.")
                    : await VerifyAsync(replica, log, offsets, disks.Of(directory.Path)).ConfigureAwait(false);
            }
            finally
            {
                Interlocked.Decrement(ref _running);
            }
        }
        return Unavailable();
    }

    private async Task<VerifyLogResponse> VerifyAsync(LocalReplica replica, PartitionLog log, OffsetRange offsets, DiskQueue disk)
    {
        var scrub = new LogScrub(log, offsets);
        try
        {
            var bytes = await ScrubAsync(scrub, disk).ConfigureAwait(false);
            if (log.IsClosed) return Unavailable();
            // The response is built first, because the repair removes the ranges.
            var response = Describe(log) with
            {
                NextOffset = scrub.Position,
                BytesRead = bytes,
                Digest = scrub.Digest,
                HasWrongIndex = scrub.HasFoundWrongIndex,
            };
            if (response.CorruptRanges.Length > 0) replica.Actor.Tell(new Replica.CorruptionFound(Offset.None));
            if (response.HasWrongIndex) replica.Actor.Tell(Replica.Maintain.Instance);
            return response;
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            if (log.IsClosed) return Unavailable();
            if (LogStorageException.IsOfLog(e)) replica.Actor.Tell(new Replica.StorageFailed(e));
            return new(ErrorCode.KafkaStorageError, $"Failed to read the log: {e.Message}");
        }
        finally
        {
            disk.Schedule(scrub.Dispose);
        }
    }

    /// <summary>Each step is a separate item in the disk's queue, so that other work runs in between.</summary>
    /// <returns>The bytes that were read.</returns>
    private async Task<long> ScrubAsync(LogScrub scrub, DiskQueue disk)
    {
        var started = time.GetTimestamp();
        var from = scrub.Position;
        var bytes = 0L;
        while (!scrub.IsDone && bytes < scrub.Log.SizeBytes + MaxBytes)
        {
            bytes += await disk.RunAsync(scrub.Continue).ConfigureAwait(false);
            // Without a usable index, the scrub starts well before the first offset. Stopping there would never make progress.
            if (scrub.Position > from && (bytes >= MaxBytes || time.GetElapsedTime(started) >= MaxDuration)) break;
        }
        return bytes;
    }

    private static VerifyLogResponse Describe(PartitionLog log) => new(ErrorCode.None, null)
    {
        LogStartOffset = log.LogStartOffset,
        HighWatermark = log.HighWatermark,
        LogEndOffset = log.LogEndOffset,
        IsCompacted = log.Config.IsCompacted,
        CorruptRanges = [.. log.Damage.Ranges.Select(range => new VerifyLogResponse.CorruptRange(range.From, range.To))],
    };

    private static VerifyLogResponse Unavailable() => new(ErrorCode.ReplicaNotAvailable, "The broker has no open log for this partition.");
}
