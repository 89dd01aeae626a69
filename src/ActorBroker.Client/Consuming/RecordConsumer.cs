using System.Diagnostics.CodeAnalysis;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

/// <summary>
/// Reads the records of partitions that the caller or the group assigns, as bytes. Fetches, heartbeats and automatic commits run in the
/// background.
/// </summary>
/// <remarks>One caller at a time reads records. All other methods can be called by any thread.</remarks>
internal sealed class RecordConsumer : IAssignmentListener, IAsyncDisposable
{
    private static readonly TimeSpan MinCommitInterval = TimeSpan.FromMilliseconds(1);

    private readonly KafkaClient _client;
    private readonly ConsumerOptions _options;
    private readonly ILogger _log;
    private readonly GroupCoordinator? _coordinator;
    private readonly OffsetCommits? _commits;
    private readonly PositionLookup _lookup;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _callbacks = new(1, 1);
    private readonly CancellationTokenSource _closeLimit; // This limits the wait for callbacks while the consumer is being closed.
    private readonly Task _background;
    private GroupMembership? _membership;
    private FetchedRecords? _reading;

    public RecordConsumer(KafkaClient client, ConsumerOptions options)
    {
        _client = client;
        _options = options;
        _log = client.Options.Logging.CreateLogger<RecordConsumer>();
        _closeLimit = new(Timeout.InfiniteTimeSpan, client.Options.Time);
        Partitions = new(options);
        if (options.GroupId is { } group)
        {
            _coordinator = new(client, group);
            _commits = new(_coordinator, Partitions, () => _membership?.Committer ?? Committer.NoMember);
        }
        _lookup = new(client, options, Partitions, _coordinator);
        var fetcher = new Fetcher(client, options, Partitions, _lookup);
        _background = Task.WhenAll(Task.Run(() => fetcher.RunAsync(_stop.Token)), Task.Run(CommitRegularlyAsync));
        ConsumerMetrics.Add(this, options.GroupId);
    }

    public ConsumerPartitions Partitions { get; }

    /// <summary>The partition whose records the application has received last.</summary>
    public AssignedPartition? Reading => _reading?.Owner;

    public IReadOnlyCollection<TopicPartition> Assigned => Partitions.All;

    /// <summary>Called with new partitions before their first record. It may set their positions.</summary>
    public Func<IReadOnlyCollection<TopicPartition>, Task>? OnAssigned { get; set; }

    /// <summary>Called when the group revokes partitions. Then the application must finish each tracked record, or drop it by
    /// <see cref="ConsumerPartitions.Begin"/>.</summary>
    public Func<IReadOnlyCollection<TopicPartition>, Task>? OnRevoking { get; set; }

    /// <summary>Called before the group gives partitions to other members, when their records are finished. It may commit.</summary>
    public Func<IReadOnlyCollection<TopicPartition>, Task>? OnRevoked { get; set; }

    /// <summary>Called with partitions that other members may have already, so that it is too late for a commit.</summary>
    public Func<IReadOnlyCollection<TopicPartition>, Task>? OnLost { get; set; }

    /// <summary>Returns when transactions with the offsets of this consumer have ended. Until then, it stays in its group.</summary>
    public Func<Task>? BeforeLeaving { get; set; }

    /// <summary>Joins the group.</summary>
    public void Subscribe(Subscription subscription)
    {
        if (_coordinator is null) throw new InvalidOperationException("Subscribing requires a consumer group (group.id)");
        if (_membership is not null || Assigned.Count > 0)
            throw new InvalidOperationException("The consumer already has an assignment or a subscription. Create a new consumer.");
        GroupProtocol protocol = _options.IsClassic
            ? new ClassicGroupProtocol(_coordinator, _options, subscription, Partitions, this)
            : new ConsumerGroupProtocol(_coordinator, _options, subscription, this);
        _membership = new(protocol, Partitions);
    }

    public void Subscribe(IReadOnlyCollection<string> topics) => Subscribe(new Subscription(topics, null));

    /// <summary>Waits until the group has answered a subscription.</summary>
    /// <exception cref="KafkaException">The group has refused this member.</exception>
    public Task JoinedAsync(CancellationToken cancellation) => _membership?.Joined.WaitAsync(cancellation) ?? Task.CompletedTask;

    /// <summary>Reads these partitions without becoming a member of the group. Offsets can still be committed if it has no members. Returns
    /// when the positions are known.</summary>
    /// <param name="positions">The first offset to read in each partition. <see cref="Offset.None"/> means the committed offset, or the
    /// offset that <see cref="ConsumerOptions.OffsetReset"/> selects.</param>
    public async Task AssignAsync(IReadOnlyDictionary<TopicPartition, Offset> positions, CancellationToken cancellation)
    {
        if (_membership is not null)
            throw new InvalidOperationException("Partitions can't be assigned manually while the consumer is a member of a group");
        await Retry.RunAsync(
            _client.Options, token => _client.RefreshAsync([.. positions.Keys.Select(p => p.Topic).Distinct()], token), cancellation);
        Partitions.Remove(Assigned.Where(p => !positions.ContainsKey(p)));
        Partitions.Add(positions.Keys, areStarting: true);
        foreach (var (partition, offset) in positions)
            if (!offset.IsNone) Seek(partition, offset);
        await _lookup.FindAsync(Partitions.WithoutPosition(areStarting: true), cancellation);
        Partitions.Start(positions.Keys);
    }

    public void Seek(TopicPartition partition, Offset offset) => Partitions.Change(partition, p => p.Seek(offset));

    /// <summary>Waits for records of a partition. The application has finished all that it has received before.</summary>
    /// <exception cref="Exception">The consumer can't continue without the application. The next call tries again.</exception>
    public async ValueTask<FetchedRecords> NextAsync(CancellationToken cancellation)
    {
        FetchedRecords? records;
        while (!TryNext(out records)) await Partitions.IsReadable.WaitAsync(cancellation);
        if (_options.CommitsOnReceipt)
            await CommitAsync(p => p.Id == records.Partition ? Newer(p, records.End) : Offset.None, cancellation);
        return records;
    }

    /// <summary>Works like <see cref="NextAsync"/>, but does not wait and never commits.</summary>
    /// <returns>False if there are no records at the moment.</returns>
    /// <inheritdoc cref="NextAsync"/>
    public bool TryNext([NotNullWhen(true)] out FetchedRecords? records)
    {
        FinishRead();
        if (_reading is { } last) ConsumerMetrics.Consumed(last.Partition, _options.GroupId, last.TakeCount());
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
        if (!Partitions.IsStuck) _membership?.Reads();
        Partitions.TryRead(out _reading);
        records = _reading;
        return records is not null;
    }

    /// <summary>The application has finished all records that it has received.</summary>
    public void FinishRead() => _reading?.Finish();

    /// <summary>The application does not read any more. It may not have finished the last record.</summary>
    public void EndReading()
    {
        _reading = null;
        Partitions.EndReading();
    }

    /// <summary>Waits for records of a partition until <paramref name="timeout"/>, and copies them.</summary>
    /// <exception cref="KafkaException">The coordinator or a leader returned an error that can't be retried.</exception>
    public async Task<IReadOnlyList<ConsumedRecord>> PollAsync(TimeSpan timeout, CancellationToken cancellation, int maxRecords = 500)
    {
        using var over = new CancellationTokenSource(timeout, _client.Options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        var copies = new List<ConsumedRecord>();
        try
        {
            while (copies.Count == 0)
            {
                var records = await NextAsync(either.Token);
                while (copies.Count < maxRecords && records.MoveNext())
                {
                    copies.Add(ConsumedRecord.Copy(records));
                    records.Accept(copies[^1].Offset);
                }
            }
        }
        catch (CorruptRecordException) when (copies.Count > 0)
        {
            // The next call throws the exception again.
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The timeout has elapsed without records.
        }
        return copies;
    }

    /// <summary>Commits the offsets after the records that the application has received, or has finished if it does so in any
    /// order.</summary>
    /// <exception cref="KafkaException">The coordinator refused the commit, for example because the group has removed the
    /// member.</exception>
    public Task CommitAsync(CancellationToken cancellation) =>
        CommitAsync(p => Newer(p, p.Tracker is null ? p.Position : p.Committable), cancellation);

    public Task CommitAsync(Func<AssignedPartition, Offset> choose, CancellationToken cancellation) =>
        (_commits ?? throw new InvalidOperationException(
            "Committing offsets requires a consumer group (group.id)")).CommitAsync(choose, cancellation);

    /// <inheritdoc cref="OffsetCommits.CommitAsync(Transaction, IReadOnlyDictionary{AssignedPartition, Offset}, CancellationToken)"/>
    public Task CommitAsync(
        Transaction transaction, IReadOnlyDictionary<AssignedPartition, Offset> ends, CancellationToken cancellation) =>
        _commits!.CommitAsync(transaction, ends, cancellation);

    /// <summary>Offsets that the group has committed, without partitions that have none.</summary>
    public Task<Dictionary<TopicPartition, Offset>> CommittedAsync(
        IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation) =>
        GroupOffsets.FetchAsync(
            _coordinator ?? throw new InvalidOperationException("Reading committed offsets requires a consumer group (group.id)"),
            partitions, cancellation, requireStable: true);

    /// <summary>Finds the offsets of records by their timestamps. See <see cref="OffsetQueries"/>.</summary>
    public Task<Dictionary<TopicPartition, Offset>> FindAsync(
        IReadOnlyCollection<TopicPartition> partitions, long timestampMs, CancellationToken cancellation) =>
        OffsetQueries.ListAsync(_client, partitions.ToDictionary(p => p, _ => timestampMs), cancellation, _options.IsolationLevel);

    /// <summary>Returns the number of records that the application has not received, for each partition where it is known.</summary>
    public List<(TopicPartition Partition, long Lag)> Lags() =>
        [.. Partitions.Offsets(p => new(p.Lag ?? -1))
            .Select(lag => (lag.Key, lag.Value.Value))];

    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested) return;
        ConsumerMetrics.Remove(this);
        _closeLimit.CancelAfter(_client.Options.RetryTimeout);
        if (BeforeLeaving is { } transactions)
            await transactions().WaitAsync(_closeLimit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        EndReading();
        using (var limit = new CancellationTokenSource(_client.Options.ConnectTimeout, _client.Options.Time))
            if (_options.AutoCommit) await TryCommitAsync(limit.Token);
        if (_membership is not null)
        {
            if (Assigned.Count > 0) await CallAsync(OnRevoked, Assigned);
            await _membership.DisposeAsync();
        }
        await _stop.CancelAsync();
        Partitions.IsReadable.Set(); // This ends a loop that waits for records.
        await _background;
        _stop.Dispose();
        _closeLimit.Dispose();
    }

    async Task IAssignmentListener.AssignAsync(IReadOnlyCollection<TopicPartition> partitions, Dictionary<string, TopicId>? topicIds)
    {
        Log.Assigned(_log, _options.GroupId!, string.Join(", ", partitions));
        Partitions.Add(partitions, areStarting: true, topicIds);
        await CallAsync(OnAssigned, partitions);
        try
        {
            await _lookup.FindAsync(Partitions.WithoutPosition(areStarting: true), _stop.Token);
        }
        catch (Exception e) when (e is OperationCanceledException || Retry.IsRetriable(e))
        {
            Log.LookupFailed(_log, e.Message); // The fetcher tries again.
        }
        catch (Exception e) // The application's loop throws the error.
        {
            Partitions.Failed(e);
        }
        Partitions.Start(partitions);
    }

    async Task IAssignmentListener.ReleaseAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        Partitions.Revoke(partitions);
        await CallAsync(OnRevoking, partitions);
        while (Partitions.HasUnfinished(partitions)) await Partitions.RecordsAreFinished.WaitAsync(CancellationToken.None);
        if (_options.AutoCommit) await TryCommitAsync(_stop.Token);
        List<TopicPartition> left = [.. partitions.Intersect(Assigned)]; // Some partitions may have been lost meanwhile.
        if (left.Count == 0) return;
        await CallAsync(OnRevoked, left);
        Partitions.Remove(left);
        Log.Released(_log, _options.GroupId!, string.Join(", ", left));
    }

    async Task IAssignmentListener.LoseAsync()
    {
        var lost = Assigned;
        if (lost.Count == 0) return;
        Partitions.Remove(lost);
        Log.Lost(_log, _options.GroupId!, string.Join(", ", lost));
        await CallAsync(OnLost, lost);
    }

    /// <summary>Returns the offset if it is after the last commit, otherwise None. Only a seek lets a commit go back.</summary>
    public static Offset Newer(AssignedPartition partition, Offset offset) => offset > partition.Committed ? offset : Offset.None;

    private async Task CallAsync(Func<IReadOnlyCollection<TopicPartition>, Task>? callback, IReadOnlyCollection<TopicPartition> partitions)
    {
        if (callback is null) return;
        try
        {
            await _callbacks.WaitAsync(_closeLimit.Token);
            try
            {
                await Task.Run(() => TryCallAsync(callback, partitions))
                    .WaitAsync(_options.MaxPollInterval, _client.Options.Time, _closeLimit.Token);
            }
            finally
            {
                _callbacks.Release();
            }
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            CallbackFailed(new TimeoutException($"The callback for {string.Join(", ", partitions)} did not return in time", e));
        }
    }

    private async Task TryCallAsync(
        Func<IReadOnlyCollection<TopicPartition>, Task> callback, IReadOnlyCollection<TopicPartition> partitions)
    {
        try
        {
            await callback(partitions);
        }
        catch (Exception e) // The application's code may throw anything.
        {
            CallbackFailed(e);
        }
    }

    /// <summary>Logs the error and passes it to the application's loop. The member continues to send heartbeats.</summary>
    private void CallbackFailed(Exception error)
    {
        Log.CallbackFailed(_log, error, _options.GroupId!);
        Partitions.Failed(error);
    }

    private async Task CommitRegularlyAsync()
    {
        if (_commits is null || !_options.AutoCommit) return;
        var interval = _options.AutoCommitInterval > MinCommitInterval ? _options.AutoCommitInterval : MinCommitInterval;
        using var timer = new PeriodicTimer(interval, _client.Options.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token)) await TryCommitAsync(_stop.Token);
        }
        catch (OperationCanceledException)
        {
            // The consumer is being closed.
        }
    }

    /// <summary>Commits what the application has finished. After an error the next commit covers these records too, or the next owner of
    /// the partition reads them again.</summary>
    private async Task TryCommitAsync(CancellationToken cancellation)
    {
        if (_commits is null) return;
        try
        {
            await CommitAsync(p => Newer(p, p.Committable), cancellation);
        }
        catch (Exception e) // The next commit or the next owner covers these records.
        {
            Log.CommitFailed(_log, _options.GroupId!, e.Message);
        }
    }
}
