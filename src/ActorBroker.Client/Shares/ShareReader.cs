using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Shares;

/// <summary>Acquires records as a member of a share group (KIP-932), and acknowledges them. One caller at a time may use it.</summary>
/// <remarks>The reader fetches only while its caller waits, because the lock of a record expires. It fetches from all leaders at once, and
/// returns the records of one leader at a time. That leader's session is then free for the acknowledgements.</remarks>
internal sealed class ShareReader : IAsyncDisposable
{
    private readonly KafkaClient _client;
    private readonly ConsumerOptions _options;
    private readonly string[] _topics;
    private readonly ILogger _log;
    private readonly ShareGroupProtocol _protocol;
    private readonly GroupMembership _membership;
    private readonly Dictionary<BrokerId, LeaderSession> _sessions = [];
    private readonly Signal _changed = new();
    private readonly CancellationTokenSource _stop = new();
    private Task? _refreshing;
    private TimeSpan _pause = TimeSpan.Zero; // The next request for metadata waits this long, and each failure doubles the time.
    private bool _isStale = true;

    /// <exception cref="ClientConfigException">The options have no group.</exception>
    public ShareReader(KafkaClient client, ConsumerOptions options, IReadOnlyCollection<string> topics)
    {
        _client = client;
        _options = options;
        _topics = [.. topics];
        _log = client.Options.Logging.CreateLogger<ShareReader>();
        var group = options.GroupId ?? throw new ClientConfigException("A share consumer requires a group.id");
        _protocol = new(new(client, group), _topics, _changed.Set);
        _membership = new(_protocol, partitions: null);
        Watch(_membership.Running);
    }

    /// <summary>Completes when the group has first accepted the member. Fails if the group rejects it, or the reader is disposed.</summary>
    public Task Joined => Task.WhenAny(_membership.Joined, _membership.Running).Unwrap();

    /// <summary>Whether a fetch was answered, so that an empty result means that the group has no records.</summary>
    public bool HasFetched { get; private set; }

    /// <summary>The duration of a record's lock, from the last response.</summary>
    public TimeSpan LockDuration { get; private set; }

    /// <summary>The partitions that the group has assigned to the member. Any thread may read them.</summary>
    public IEnumerable<TopicIdPartition> Assigned => _protocol.Assigned;

    /// <summary>The records that the member has acquired and not settled.</summary>
    public IEnumerable<AcquiredRange> Held => _sessions.Values.SelectMany(session => session.Held.Values);

    /// <summary>The partitions whose leaders can't read their next records.</summary>
    public IEnumerable<TopicPartition> Unreadable => _sessions.Values.SelectMany(session => session.Unreadable.Where(partition =>
        _client.Metadata.LeaderOf(partition) == session.Leader));

    /// <summary>False if the member has lost the record's lock or may have lost it, for example with its connection.</summary>
    public bool HoldsLock(AcquiredRange range) => !range.HasRenewalFailed
        && _sessions.Values.Any(session => session.Held.GetValueOrDefault((range.Partition, range.First)) == range);

    /// <summary>Sends the answers for the last records, and waits for the next records. A cancellation loses none.</summary>
    /// <exception cref="InvalidOperationException">One of the last records has no answer.</exception>
    /// <exception cref="KafkaException">A broker returned an error that can't be retried.</exception>
    public async Task<List<AcquiredRange>> ReceiveAsync(int maxRecords, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
        if (Held.FirstOrDefault(range => range.Answer is null or AcknowledgeType.Renew) is { Record: { } open })
            throw new InvalidOperationException($"Accept, release or reject the record in {open.Partition} at offset {open.Offset} first");
        while (true)
            if (await PollAsync(maxRecords, cancellation) is { Count: > 0 } records) return records;
    }

    /// <summary>Sends the answers so far, and takes the records of one response. If there is none, it waits until something changes. Unlike
    /// <see cref="ReceiveAsync"/>, it leaves records open, whose answers then wait for the running fetch of their leader.</summary>
    /// <param name="maxRecords">The maximum number of records from each leader. With 0, the method starts no fetch.</param>
    /// <returns>The records, often none.</returns>
    /// <exception cref="KafkaException">A broker returned an error that can't be retried.</exception>
    public async Task<List<AcquiredRange>> PollAsync(int maxRecords, CancellationToken cancellation)
    {
        var idle = _sessions.Values.Where(session => session.Fetch is null);
        await Task.WhenAll(idle.Select(session => TryAcknowledgeAsync(session, _stop.Token)));
        if (_membership.Running.IsCompleted) await _membership.Running;
        if (await TakeArrivedAsync() is { } records) return records;
        if (maxRecords > 0) await StartFetchesAsync(maxRecords);
        await _changed.WaitAsync(cancellation);
        return [];
    }

    /// <summary>Takes the records of one response that has arrived. It neither waits nor fetches.</summary>
    /// <returns>The records, or null if no response has arrived.</returns>
    /// <exception cref="KafkaException">A broker returned an error that can't be retried.</exception>
    public async Task<List<AcquiredRange>?> TakeArrivedAsync()
    {
        if (_sessions.Values.FirstOrDefault(session => session.Fetch is { IsCompleted: true }) is not { } answered) return null;
        var ranges = await TakeAsync(answered);
        foreach (var range in ranges) answered.Held[(range.Partition, range.First)] = range;
        return ranges.FindAll(range => range.Record is not null);
    }

    /// <summary>Ends the wait of <see cref="PollAsync"/>. Any thread may call it.</summary>
    public void Wake() => _changed.Set();

    /// <summary>Sends the answers that were given since the last call, and returns when the broker has stored them.</summary>
    /// <exception cref="KafkaException">The broker has refused an answer, so it may deliver the record again.</exception>
    public async Task AcknowledgeAsync(CancellationToken cancellation)
    {
        foreach (var session in _sessions.Values)
            if (session.Fetch is null) await session.AcknowledgeAsync(cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested) return;
        using (var limit = new CancellationTokenSource(_client.Options.ConnectTimeout, _client.Options.Time))
            await Task.WhenAll(_sessions.Values.Select(session => CloseAsync(session, limit.Token)));
        await _stop.CancelAsync();
        await _membership.DisposeAsync();
    }

    private static bool Passes(Exception error) => Retry.IsRetriable(error) || error is KafkaException
    {
        Code: ErrorCode.ShareSessionNotFound or ErrorCode.InvalidShareSessionEpoch or ErrorCode.ShareSessionLimitReached,
    };

    private async Task TryAcknowledgeAsync(LeaderSession session, CancellationToken cancellation)
    {
        try
        {
            await session.AcknowledgeAsync(cancellation);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException || Retry.IsRetriable(e))
        {
            Log.CommitFailed(_log, _options.GroupId!, e.Message); // The group delivers these records again.
        }
    }

    private async Task CloseAsync(LeaderSession session, CancellationToken cancellation)
    {
        try
        {
            if (session.Fetch is { } fetch) await fetch.WaitAsync(cancellation);
            await TryAcknowledgeAsync(session, cancellation);
            await session.CloseAsync(cancellation);
        }
        catch (Exception e) // The broker ends the session when its connection closes.
        {
            Log.FetchFailed(_log, session.Leader, e.Message);
        }
    }

    private async Task StartFetchesAsync(int maxRecords)
    {
        if (_refreshing is { IsCompleted: true } refreshed)
        {
            _refreshing = null;
            _isStale = false;
            foreach (var session in _sessions.Values) session.HasFailed = false;
            await refreshed;
        }
        foreach (var partitions in _protocol.Assigned.GroupBy(LeaderOf))
        {
            _isStale |= partitions.Key.IsNone;
            if (partitions.Key.IsNone) continue;
            if (!_sessions.TryGetValue(partitions.Key, out var session))
                _sessions[partitions.Key] = session = new(_client, partitions.Key, _options, _protocol.MemberId);
            if (!session.HasFailed) session.Fetch ??= Watch(session.FetchAsync([.. partitions], maxRecords, _stop.Token));
        }
        if (_isStale) _refreshing ??= Watch(RefreshAsync());
    }

    private async Task RefreshAsync()
    {
        var pause = _pause;
        _pause = pause == TimeSpan.Zero ? _client.Options.RetryBackoff : Retry.NextBackoff(_client.Options, pause);
        await Task.Delay(pause, _client.Options.Time, _stop.Token);
        try
        {
            await _client.RefreshAsync(_topics, _stop.Token);
        }
        catch (Exception e) when (Retry.IsRetriable(e))
        {
            Log.RefreshFailed(_log, e.Message);
        }
    }

    private async Task<List<AcquiredRange>> TakeAsync(LeaderSession session)
    {
        var fetch = session.Fetch!;
        session.Fetch = null;
        var ranges = new List<AcquiredRange>();
        try
        {
            var response = await fetch;
            HasFetched = true;
            LockDuration = TimeSpan.FromMilliseconds(response.AcquisitionLockTimeoutMs);
            long roomBytes = _options.MaxDecompressedBytes;
            foreach (var topic in response.Responses)
                foreach (var answer in topic.Partitions)
                    if (_client.Metadata.NameOf(topic.TopicId) is { } name) // Otherwise the topic was deleted meanwhile.
                        ranges.AddRange(AcquiredRange.Of(
                            topic.TopicId, name, answer, _options.MaxDecompressedBytes, ref roomBytes,
                            e => Log.Unreadable(_log, _options.GroupId!, e.Message)));
            NoteStorageErrors(session, response);
            foreach (var answer in response.Responses.SelectMany(topic => topic.Partitions))
                KafkaException.ThrowIfError(answer.ErrorCode, answer.ErrorMessage);
            if (!_isStale) _pause = TimeSpan.Zero;
        }
        // A permanent error recurs in the next fetch, after the caller has received these records.
        catch (Exception e) when (Passes(e) || ranges.Count > 0)
        {
            Log.FetchFailed(_log, session.Leader, e.Message);
            _isStale = session.HasFailed = true;
        }
        return ranges;
    }

    private void NoteStorageErrors(LeaderSession session, ShareFetchResponse response)
    {
        var before = session.Unreadable;
        session.Unreadable = [];
        foreach (var topic in response.Responses)
            foreach (var answer in topic.Partitions)
            {
                if (answer.ErrorCode != ErrorCode.KafkaStorageError || _client.Metadata.NameOf(topic.TopicId) is not { } name) continue;
                var partition = new TopicPartition(name, answer.PartitionIndex);
                session.Unreadable = [.. session.Unreadable, partition];
                if (!before.Contains(partition)) Log.StorageError(_log, partition);
            }
    }

    private BrokerId LeaderOf(TopicIdPartition partition) =>
        _client.Metadata.NameOf(partition.Topic) is { } name ? _client.Metadata.LeaderOf(new(name, partition.Partition)) : BrokerId.None;

    private TTask Watch<TTask>(TTask task)
        where TTask : Task
    {
        task.ContinueWith(_ => _changed.Set(), TaskScheduler.Default);
        return task;
    }
}
