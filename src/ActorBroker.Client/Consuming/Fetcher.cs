using System.Collections.Concurrent;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

/// <summary>
/// Fetches records in the background, with one request in flight to each leader, as long as there is room for them. Also looks up unknown
/// positions, and requests metadata when a partition has no leader.
/// </summary>
internal sealed class Fetcher(KafkaClient client, ConsumerOptions options, ConsumerPartitions partitions, PositionLookup lookup)
{
    /// <summary>From version 13 on, requests have topic ids instead of names.</summary>
    public const short MaxVersion = 12;

    private const short VersionWithTopicIds = 13;

    /// <summary>The pause after an empty response while other partitions are full, because then the broker answers without waiting for
    /// records.</summary>
    private static readonly TimeSpan EmptyPause = TimeSpan.FromMilliseconds(50);

    private readonly ILogger _log = client.Options.Logging.CreateLogger<Fetcher>();
    private readonly TimeProvider _time = client.Options.Time;
    private readonly ConcurrentDictionary<BrokerId, Task> _fetches = new();
    private readonly ConcurrentDictionary<BrokerId, ConsumerFetchSession> _sessions = new();

    /// <summary>Leaders whose last response was empty while partitions were full, with the number of partitions in the request.</summary>
    private readonly ConcurrentDictionary<BrokerId, int> _pausing = new();
    private Task _lookingUp = Task.CompletedTask;
    private Task _refreshing = Task.CompletedTask;
    private TimeSpan _refreshPause = client.Options.RetryBackoff;
    private volatile bool _isOutdated; // A broker has announced new metadata.
    private long _refreshedAt = client.Options.Time.GetTimestamp();

    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = _time.CreateTimer(
            _ => partitions.FetchIsDue.Set(), null, client.Options.MaxMetadataAge, client.Options.MaxMetadataAge);
        client.MetadataChanged += OnMetadataChanged;
        try
        {
            while (true)
            {
                Start(stop);
                await partitions.FetchIsDue.WaitAsync(stop);
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll([_lookingUp, _refreshing, .. _fetches.Values]);
        }
        finally
        {
            client.MetadataChanged -= OnMetadataChanged;
        }
    }

    private void OnMetadataChanged()
    {
        _isOutdated = true;
        partitions.FetchIsDue.Set();
    }

    private void Start(CancellationToken stop)
    {
        // A fetch may end during the plan, which would then have only the later partitions of that leader.
        var busy = _fetches.Keys; // This property returns a copy.
        var plan = partitions.Plan(client.Metadata, busy.Contains, out var isStale);
        foreach (var (leader, targets) in plan)
            if (targets.Count > 0 && !(targets.HasFull && _pausing.TryGetValue(leader, out var count) && targets.Count <= count))
            {
                // The task removes itself, possibly before it is added.
                var fetch = new TaskCompletionSource();
                _fetches[leader] = fetch.Task;
                _ = FetchAsync(leader, targets, fetch, stop);
            }
        // A partition without a leader waits for new metadata, because its lookup would end at once without a position.
        if (_lookingUp.IsCompleted && partitions.WithoutPosition().FindAll(HasLeader) is { Count: > 0 } unknown)
            _lookingUp = WakeAfter(LookUpAsync(unknown, stop));
        if (!_refreshing.IsCompleted) return;
        if (!isStale) _refreshPause = client.Options.RetryBackoff;
        if (!isStale && !_isOutdated && _time.GetElapsedTime(_refreshedAt) < client.Options.MaxMetadataAge) return;
        _isOutdated = false;
        _refreshing = WakeAfter(RefreshAsync(stop));
    }

    /// <summary>A task can't wake the loop itself, because the loop may find it unfinished and wait again.</summary>
    private Task WakeAfter(Task task)
    {
        task.ContinueWith(_ => partitions.FetchIsDue.Set(), TaskScheduler.Default);
        return task;
    }

    private bool HasLeader(AssignedPartition partition) => !client.Metadata.LeaderOf(partition.Id).IsNone;

    private async Task FetchAsync(BrokerId leader, FetchTargets targets, TaskCompletionSource ended, CancellationToken stop)
    {
        await RunAsync(async () =>
        {
            try
            {
                var connection = await client.BrokerAsync(leader, Purpose.Fetch, stop);
                var session = _sessions.GetOrAdd(leader, static _ => new());
                var request = session.ToRequest(targets, options);
                var version = VersionFor(targets, connection.Versions);
                var response = await connection.SendAsync(request, stop, version, options.FetchMaxWait + client.Options.RequestTimeout);
                if (!session.Responded(response)) return;
                KafkaException.ThrowIfError(response.ErrorCode);
                foreach (var (partition, result) in partitions.Receive(targets, response)) Report(partition, result);
                if (targets.HasFull && IsEmpty(response)) Pause(leader, targets.Count);
                else _pausing.TryRemove(leader, out _);
            }
            catch (Exception e) when (Retry.IsRetriable(e))
            {
                Log.FetchFailed(_log, leader, e.Message);
                partitions.Failed(targets);
            }
        });
        _fetches.TryRemove(leader, out _);
        ended.SetResult();
        partitions.FetchIsDue.Set();
    }

    /// <exception cref="KafkaException">The broker can only fetch by name, which may return records of a re-created topic.</exception>
    private static short VersionFor(FetchTargets targets, BrokerVersions versions)
    {
        if (targets.TopicId.IsNone) return MaxVersion;
        return versions.Pick(ApiKey.Fetch, VersionWithTopicIds) == VersionWithTopicIds
            ? VersionWithTopicIds
            : throw new KafkaException(ErrorCode.UnsupportedVersion,
                "The broker does not support fetching by topic ID. Kafka 3.1 or later is required");
    }

    private void Pause(BrokerId leader, int partitionCount)
    {
        _pausing[leader] = partitionCount;
        _ = Task.Delay(EmptyPause, _time).ContinueWith(
            _ =>
            {
                _pausing.TryRemove(leader, out var _);
                partitions.FetchIsDue.Set();
            },
            TaskScheduler.Default);
    }

    private static bool IsEmpty(FetchResponse response)
    {
        foreach (var topic in response.Responses)
            foreach (var partition in topic.Partitions)
                if (!partition.Records.IsEmpty) return false;
        return true;
    }

    private async Task LookUpAsync(List<AssignedPartition> unknown, CancellationToken stop)
    {
        await RunAsync(async () =>
        {
            try
            {
                await lookup.FindAsync(unknown, stop);
            }
            catch (Exception e) when (Retry.IsRetriable(e))
            {
                Log.LookupFailed(_log, e.Message); // The retry needs no backoff, because this attempt lasted for default.api.timeout.ms.
            }
        });
    }

    private async Task RefreshAsync(CancellationToken stop)
    {
        await RunAsync(async () =>
        {
            try
            {
                string[] topics = [.. partitions.All.Select(p => p.Topic).Distinct()];
                var metadata = await client.RefreshAsync(topics, stop);
                if (topics is [var topic] && IsRecreated(metadata.Topic(topic))) partitions.Failed(new TopicRecreatedException(topic));
                partitions.Refreshed();
                partitions.FetchIsDue.Set();
            }
            catch (Exception e) when (Retry.IsRetriable(e))
            {
                Log.RefreshFailed(_log, e.Message);
            }
            await Task.Delay(_refreshPause, _time, stop);
            _refreshPause = Retry.NextBackoff(client.Options, _refreshPause);
        });
        _refreshedAt = _time.GetTimestamp();
    }

    /// <summary>A leader responds to the old id with a retriable error, so only the metadata show that the id is gone for good.</summary>
    private bool IsRecreated(MetadataResponse.Topic? topic) =>
        !partitions.PinnedTopicId.IsNone && topic is { TopicId.IsNone: false } && topic.TopicId != partitions.PinnedTopicId;

    /// <summary>Passes errors that can't be retried to the application.</summary>
    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException)
        {
            // The consumer is being closed.
        }
        catch (Exception e)
        {
            partitions.Failed(e); // The application's loop throws the error.
            await Task.Delay(client.Options.MaxRetryBackoff, _time);
        }
    }

    private void Report(TopicPartition partition, FetchResult result)
    {
        if (result == FetchResult.OutOfRange) Log.OutOfRange(_log, partition, options.OffsetReset);
        else if (result == FetchResult.Truncated) Log.Truncated(_log, partition);
        else if (result == FetchResult.StorageError) Log.StorageError(_log, partition);
    }
}
