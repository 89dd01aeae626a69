using ActorBroker.Core.Backups;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Threads;
using static ActorBroker.Backups.BackupMessages;

namespace ActorBroker.Backups;

/// <summary>Has the leaders extend chains to the ends of a cut, a few partitions at a time on each broker.</summary>
/// <param name="isRenewal">True for the renewals, of which each broker gets one at a time.</param>
/// <param name="deadline">No lane sends a second request after this monotonic time.</param>
internal sealed class RoundUploads(
    BackupImage backup, BackupEnvironment environment, BackupChains chains, MetadataImage image, long round, bool isRenewal,
    TimeSpan deadline)
{
    private const int LanesPerBroker = 8;
    private const int BytesPerRequest = 64 << 20;

    /// <summary>Guards the chains and the queues, which the lanes share.</summary>
    private readonly Lock _gate = new();

    /// <summary>An upload waits for its commit or works for a while, and then makes at most three more calls to the target.</summary>
    private readonly TimeSpan _timeout =
        LogUpload.WorkTime + (3 * BrokerConfigs.ObjectStorageTimeout.Of(environment.Parts.Options.Settings));

    private readonly long _started = environment.Time.GetTimestamp();

    /// <summary>The first failure, after which no lane begins another request.</summary>
    private volatile string? _problem;

    private bool IsThrottled => backup.BytesPerSecond > 0;

    /// <exception cref="IOException">An upload has failed. The chains keep the progress of the others.</exception>
    public async Task RunAsync(List<LogBounds> cut, CancellationToken cancellation)
    {
        var lanes =
            from bounds in cut
            where !IsDone(bounds)
            // A queue deletes its records within seconds, which would fail every round that takes longer to reach it.
            orderby CutRules.IsTransient(image, image.Topic(bounds.Log.Topic)!.Name) descending
            group bounds by PartitionOf(bounds).Leader into ofLeader
            let queue = new Queue<LogBounds>(ofLeader)
            from lane in Enumerable.Range(0, IsThrottled || isRenewal ? 1 : Math.Min(LanesPerBroker, queue.Count))
            select (Leader: ofLeader.Key, Queue: queue);
        await Task.WhenAll(lanes.ToList().Select(lane => RunLaneAsync(lane.Leader, lane.Queue, cancellation))).ConfigureAwait(false);
        if (_problem is { } problem) throw new IOException(problem);
    }

    private PartitionImage PartitionOf(LogBounds bounds) => image.Topic(bounds.Log.Topic)!.Partitions[bounds.Log.Partition];

    /// <summary>A chain that retention has overtaken may begin after the cut. Only a later cut can complete it.</summary>
    private bool IsDone(LogBounds bounds) => chains.Of(bounds.Log, isRenewal) is not { } chain
        || (!isRenewal && chain.LeaderEpoch == bounds.LeaderEpoch && chain.End >= bounds.End);

    private async Task RunLaneAsync(BrokerId leader, Queue<LogBounds> queue, CancellationToken cancellation)
    {
        do
        {
            LogBounds? bounds;
            UploadLog request;
            lock (_gate)
            {
                if (!queue.TryDequeue(out bounds)) return;
                var maxBytes = (int)Math.Min(IsThrottled ? backup.BytesPerSecond : long.MaxValue, BytesPerRequest);
                request = new(backup.Url, bounds, chains.Of(bounds.Log, isRenewal)!, round, maxBytes);
            }
            var started = environment.Time.GetTimestamp();
            var response = await UploadAsync(leader, request, cancellation).ConfigureAwait(false);
            lock (_gate)
            {
                chains.Uploaded(image, bounds, response.Chain, isRenewal, environment.NowMs);
                if (response.Bytes > 0) CheckTombstones(bounds, response.Chain);
                if (response.Problem is null && !IsDone(bounds) && response.Chain.End < bounds.End) queue.Enqueue(bounds);
            }
            environment.Status.Uploaded(backup, response.Bytes);
            var rest = IsThrottled
                ? TimeSpan.FromSeconds((double)response.Bytes / backup.BytesPerSecond) - environment.Time.GetElapsedTime(started)
                : TimeSpan.Zero;
            if (rest > TimeSpan.Zero) await Task.Delay(rest, environment.Time, cancellation).ConfigureAwait(false);
        }
        while (_problem is null && environment.Time.MonotonicNow() < deadline);
    }

    /// <summary>A leader restarts an older chain that may have missed tombstones. One from this round would do no better the next time, so
    /// it is kept and reported.</summary>
    private void CheckTombstones(LogBounds bounds, SegmentChain chain)
    {
        if (chain.Generation != round || !chain.WasReadWhileCompacted()) return;
        var options = environment.Parts.Options;
        var name = image.Topic(bounds.Log.Topic)!.Name;
        var topic = new TopicSettings(name, image, options.Id, options.Settings);
        if (topic.Compact && environment.Time.GetElapsedTime(_started).TotalMilliseconds > TopicConfigs.DeleteRetentionMs.Of(topic))
            chains.AddLoss(
                $"Uploading topic '{name}' took longer than its delete.retention.ms, so a restore may bring back deleted keys. Increase "
                + "that config or the throttle, and back up to a new folder.",
                environment.NowMs);
    }

    private async Task<LogUploaded> UploadAsync(BrokerId leader, UploadLog request, CancellationToken cancellation)
    {
        var response = await AskAsync(leader, request, cancellation).ConfigureAwait(false);
        if (response.Problem is not { } problem) return response;
        var (topic, index) = request.Bounds.Log;
        // The leader may have learned before this broker that the topic has been deleted, which is no failure.
        var current = await ClusterCut.ConfirmAsync(backup, environment, cancellation).ConfigureAwait(false);
        if (current.Topic(topic) is not null)
            _problem ??= $"Broker {leader} can't upload partition '{new TopicPartition(image.Topic(topic)!.Name, index)}'. {problem}";
        return response;
    }

    /// <summary>A broker that has crashed never responds, and the timeout is long, so the wait also ends with its leadership.</summary>
    private async Task<LogUploaded> AskAsync(BrokerId leader, UploadLog request, CancellationToken cancellation)
    {
        var log = request.Bounds.Log;
        var response = TryAskAsync();
        while (true)
        {
            await ((Task)response).WaitAsync(TimeSpan.FromSeconds(1), environment.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (response.IsCompleted) return await response.ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            if (environment.Image.Topic(log.Topic)?.Partitions[log.Partition].LeaderEpoch != request.Bounds.LeaderEpoch)
                return new(request.Chain, 0, "The partition has a new leader, or has been deleted.");
        }

        async Task<LogUploaded> TryAskAsync()
        {
            try
            {
                return await environment.AskAsync<LogUploaded>(leader, request, _timeout, cancellation).ConfigureAwait(false);
            }
            catch (IOException e)
            {
                return new(request.Chain, 0, e.Message);
            }
        }
    }
}
