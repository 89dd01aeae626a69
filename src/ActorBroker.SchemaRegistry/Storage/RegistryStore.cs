using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Quotas;
using ActorBroker.Diagnostics;
using ActorBroker.Protocol;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.SchemaRegistry.Storage;

/// <summary>This broker's copy of the registry. Thread-safe.</summary>
/// <remarks>
/// No broker is the registry's leader. Each one decides a change from its own copy, and appends the records on the condition that the log
/// still ends where that copy does. The log therefore contains only decisions that saw all earlier ones, whichever brokers fail.
/// </remarks>
internal sealed class RegistryStore(long maxBytes, TimeProvider time, ILogger log) : IAsyncDisposable
{
    /// <summary>Long enough for a failover, and shorter than the 30 seconds after which Confluent's clients give up.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(25);

    /// <summary>If the log is unreachable for this long, a read that has a result in this broker's copy returns that result.</summary>
    private static readonly TimeSpan StaleReadDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _writer = new(1);
    private readonly RepeatedEvent _failures = new(time);
    private readonly RepeatedEvent _overflows = new(time);
    private readonly Channel<bool> _wanted =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly TaskCompletionSource<IRegistryLog> _log = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The result of the next round of reading, which has not begun yet.</summary>
    private TaskCompletionSource<Round> _next = NewRound();

    /// <summary>Null until the log has been read once. Only <see cref="ReadRoundsAsync"/> writes it.</summary>
    private volatile Snapshot? _snapshot;
    private volatile bool _isAvailable;
    private Task _loops = Task.CompletedTask;

    /// <summary>The result of one attempt to catch up with the log: either a snapshot or a failure.</summary>
    public sealed record Round(Snapshot? Snapshot, Exception? Failure);

    /// <summary>Counts the state, and lowers its limit to what fits. Only <see cref="ReadRoundsAsync"/> changes it.</summary>
    public StateAccount Memory { get; init; } = StateBudget.Unlimited()[StateKind.Schemas].Open();

    /// <summary>Returns <see cref="Core.Metadata.MetadataImage.SchemaLosses"/>.</summary>
    public Func<int> Losses { get; init; } = static () => 0;

    /// <summary>Chooses the delay after a conflict. Only the holder of <see cref="_writer"/> uses it.</summary>
    public Random Backoff { get; init; } = Random.Shared;

    /// <summary>The latest state that this broker has read, or null while it is loading. It may lack recent changes.</summary>
    public RegistryState? Current => _snapshot?.State;

    /// <summary>True if the last attempt to read the log succeeded.</summary>
    public bool IsAvailable => _isAvailable;

    /// <summary>True if the state is known to contain every acknowledged change. It doesn't block, so false means only "not
    /// sure".</summary>
    public bool IsComplete(RegistryState state) =>
        _snapshot is { } snapshot && ReferenceEquals(snapshot.State, state) && _log.Task.Result.IsComplete(snapshot);

    public void Start(IRegistryLog registryLog)
    {
        _log.SetResult(registryLog);
        _loops = Task.WhenAll(Task.Run(() => ReadRoundsAsync(registryLog)), Task.Run(() => WatchAsync(registryLog)));
    }

    /// <summary>Requests a round that begins after this call. Concurrent callers share it. It neither blocks nor throws.</summary>
    public Task<Round> RefreshAsync()
    {
        var round = Volatile.Read(ref _next).Task;
        _wanted.Writer.TryWrite(true);
        return round;
    }

    /// <summary>Runs a query on a state that contains all acknowledged changes.</summary>
    /// <param name="allowsStale">True to use an older state during an outage. An error is never reported from one, because clients cache
    /// and act on "not found".</param>
    /// <exception cref="RegistryException">The query has failed, or the log is unavailable.</exception>
    public async Task<T> ReadAsync<T>(Func<RegistryState, CancellationToken, Task<T>> query, bool allowsStale)
    {
        using var deadline = new Deadline(RequestTimeout, time, _stop.Token);
        try
        {
            var fresh = CatchUpAsync(deadline);
            await ((Task)fresh.WaitAsync(StaleReadDelay, time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (allowsStale && !fresh.IsCompletedSuccessfully && Current is { } stale)
            {
                var attempt = Task.Run(() => query(stale, deadline.Token));
                await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (attempt.Exception is null) return await attempt.ConfigureAwait(false);
            }
            return await query((await fresh.ConfigureAwait(false)).State, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw deadline.Expired();
        }
    }

    /// <summary>Decides and commits a change. It calls <paramref name="decide"/> again if another change comes first.</summary>
    /// <exception cref="RegistryException">The change was rejected. After a store error, it may still take effect.</exception>
    public async Task<T> WriteAsync<T>(Func<RegistryState, CancellationToken, Change<T>> decide)
    {
        using var deadline = new Deadline(RequestTimeout, time, _stop.Token);
        try
        {
            // Concurrent changes on one broker would only invalidate each other.
            await _writer.WaitAsync(deadline.Token).ConfigureAwait(false);
            try
            {
                return await CommitAsync(decide, deadline).ConfigureAwait(false);
            }
            finally
            {
                _writer.Release();
            }
        }
        catch (OperationCanceledException)
        {
            throw deadline.Expired();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _loops.ConfigureAwait(false);
    }

    private static TaskCompletionSource<Round> NewRound() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A leader that hasn't heard of a new topic reports its ID as unknown.</summary>
    private static bool IsTemporary(Exception error) =>
        Retry.IsRetriable(error) || error is KafkaException { Code: ErrorCode.UnknownTopicId or ErrorCode.BrokerNotAvailable };

    private async Task<T> CommitAsync<T>(Func<RegistryState, CancellationToken, Change<T>> decide, Deadline deadline)
    {
        var registryLog = await _log.Task.WaitAsync(deadline.Token).ConfigureAwait(false);
        List<Change<T>> inDoubt = [];
        for (var conflicts = 0; ; conflicts++)
        {
            var snapshot = await CatchUpAsync(deadline).ConfigureAwait(false);
            // Deciding again could delete the version before the one that an earlier attempt has deleted as "latest".
            if (inDoubt.FindIndex(earlier => earlier.Records.All(snapshot.State.Reflects)) is >= 0 and var applied)
                return inDoubt[applied].Result;
            var gap = IdGap.Of(snapshot.State, Losses(), time.GetUtcNow());
            var change = decide(gap is null ? snapshot.State : snapshot.State.Apply(gap), deadline.Token);
            if (change.Records.IsEmpty) return change.Result;
            if (gap is not null) change = change with { Records = [gap, .. change.Records] };
            RequireRoom(snapshot.State, change);
            try
            {
                if (await registryLog.TryAppendAsync(snapshot, change.Records, deadline.Token).ConfigureAwait(false))
                {
                    // A record with the new ID may arrive right after the response. If this round fails, validation requests another.
                    await ((Task)RefreshAsync().WaitAsync(StaleReadDelay, time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    return change.Result;
                }
                var backoffMs = Backoff.Next(Math.Min(1 + conflicts, 20));
                await Task.Delay(TimeSpan.FromMilliseconds(backoffMs), time, deadline.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
            {
                inDoubt.Add(change);
                await BackOffAsync(e, deadline).ConfigureAwait(false);
            }
        }
    }

    private void RequireRoom<T>(RegistryState state, Change<T> change)
    {
        var sizeBytes = change.Records.Aggregate(state, (before, record) => before.Apply(record)).SizeBytes;
        if (sizeBytes <= Math.Min(maxBytes, Memory.Pool.MaxBytes) || sizeBytes <= state.SizeBytes) return;
        if (sizeBytes <= maxBytes)
        {
            Memory.Pool.ReportLimit();
            throw new RegistryException(RegistryError.NotPermitted, Memory.Pool.Problem);
        }
        if (_overflows.Occurred(out _)) Log.Full(log, maxBytes);
        throw new RegistryException(
            RegistryError.NotPermitted,
            $"The registry has reached schema.registry.max.bytes = {maxBytes}. Raise the limit, or permanently delete large schemas.");
    }

    private async Task<Snapshot> CatchUpAsync(Deadline deadline)
    {
        while (true)
        {
            var (snapshot, failure) = await RefreshAsync().WaitAsync(deadline.Token).ConfigureAwait(false);
            if (snapshot is not null) return snapshot;
            await BackOffAsync(failure!, deadline).ConfigureAwait(false);
        }
    }

    private Task BackOffAsync(Exception failure, Deadline deadline)
    {
        deadline.Cause = failure;
        return IsTemporary(failure) ? Task.Delay(RetryDelay, time, deadline.Token) : throw deadline.Expired();
    }

    private async Task ReadRoundsAsync(IRegistryLog registryLog)
    {
        var started = time.GetTimestamp();
        using var stopping = _stop.Token.Register(() => _wanted.Writer.Complete());
        await foreach (var request in _wanted.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            var round = Interlocked.Exchange(ref _next, NewRound());
            try
            {
                var snapshot = await registryLog.CatchUpAsync(_snapshot ?? Snapshot.Empty, _stop.Token).ConfigureAwait(false);
                if (_snapshot is null) Log.Loaded(log, snapshot.State.Schemas.Count, (long)time.GetElapsedTime(started).TotalMilliseconds);
                _snapshot = snapshot;
                Memory.Set(snapshot.State.SizeBytes);
                _isAvailable = true;
                round.SetResult(new(snapshot, null));
            }
            catch (Exception e) // The callers get the failure, and the next round tries again.
            {
                _isAvailable = false;
                round.SetResult(new(null, e));
            }
        }
    }

    /// <summary>Keeps <see cref="Current"/> up to date for validation, which can't wait for a round.</summary>
    private async Task WatchAsync(IRegistryLog registryLog)
    {
        for (var failures = 0; !_stop.IsCancellationRequested;)
        {
            try
            {
                var (snapshot, failure) = await RefreshAsync().WaitAsync(_stop.Token).ConfigureAwait(false);
                await registryLog.WaitForChangeAsync(snapshot ?? throw failure!, _stop.Token).ConfigureAwait(false);
                failures = 0;
            }
            catch (Exception e)
            {
                // A few failures in a row are normal while a leader is elected.
                if (++failures > 10 && _failures.Occurred(out _))
                    Log.Unavailable(log, IsTemporary(e) || e is KafkaException ? null : e, e.Message);
                await Task.Delay(RetryDelay * Math.Min(failures, 10), time, _stop.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
