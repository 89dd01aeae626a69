using System.Runtime.ExceptionServices;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>One membership of a step in its group. It feeds the tasks and commits their work, until the first failure of any kind. The
/// next run starts from the last commit, so no code has to repair a failed transaction.</summary>
/// <remarks>The loop, the group's callbacks and queries take turns. Nothing is committed after a failure.</remarks>
internal sealed class StepRun : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WarnInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarnAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private readonly StepContext _context;
    private readonly RecordConsumer _consumer;
    private readonly StepCommitter _committer;

    /// <summary>The barrier is null unless the step joins the results of another step.</summary>
    private readonly JoinBarrier? _barrier;
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>The tasks, of which the first is the next to work.</summary>
    private readonly Queue<OwnedTask> _tasks = new();
    private volatile Exception? _failure;
    private long _committedAt;
    private long _warnedAt;
    private bool _isFull;
    private bool _lacksInput;

    public StepRun(StepContext context)
    {
        var options = CommittedReader.OptionsOf(context.Client.Options.Settings, context.Step.Group);
        // A resumed partition is fetched only after the broker has answered the request for the other partitions.
        _consumer = new(context.Client, options with { FetchMaxWait = options.FetchMaxWait < MaxWait ? options.FetchMaxWait : MaxWait });
        _context = context;
        _committer = new(context, _consumer);
        if (context.Step.Inputs.Length > 1 && context.Step.Earlier().Any()) _barrier = new(context, _consumer.Partitions.IsReadable.Set);
        _consumer.OnAssigned = assigned => InTurnAsync(() => AssignAsync(assigned));
        _consumer.OnRevoked = revoked => _failure is null ? InTurnAsync(() => RevokeAsync(revoked)) : Task.CompletedTask;
        _consumer.OnLost = _ =>
        {
            _failure ??= new IOException("This member was removed from the group.");
            return Task.CompletedTask;
        };
    }

    /// <summary>Whether the run has committed any work.</summary>
    public bool HasCommitted => _committer.HasCommitted;

    /// <summary>Works until the cancellation, and then commits. A commit that takes too long is left to the next owner.</summary>
    /// <exception cref="Exception">The run has failed.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        using var overdue = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _context.Time);
        using var stopping = stop.Register(() => overdue.CancelAfter(StopTimeout));
        using var givingUp = overdue.Token.Register(() => _ = _committer.GiveUpAsync());
        await _committer.FenceAsync(stop).ConfigureAwait(false);
        _consumer.Subscribe([_context.Step.Inputs[0].Topic]);
        var wait = _context.Options.CommitInterval < MaxWait ? _context.Options.CommitInterval : MaxWait;
        while (!stop.IsCancellationRequested)
        {
            var isBusy = false;
            await InTurnAsync(async () =>
            {
                isBusy = Work();
                if (_isFull || _context.Time.GetElapsedTime(_committedAt) >= _context.Options.CommitInterval)
                    await CommitAsync().ConfigureAwait(false);
                Warn();
            }).ConfigureAwait(false);
            if (isBusy) await Task.Yield();
            else await _consumer.Partitions.IsReadable.WaitAsync(wait, _context.Time, CancellationToken.None).ConfigureAwait(false);
        }
        await InTurnAsync(CommitAsync).ConfigureAwait(false);
    }

    /// <summary>Returns the committed slots of a key, or null if this run does not have its partition, or not yet.</summary>
    public async Task<StoredSlot[]?> QueryAsync(int partition, RecordKey key, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return _failure is null && Find(partition)?.Task is { IsMigrated: true } task ? task.State.Query(key) : null;
        }
        catch (IOException e) // The loop ends with this failure, and the next run restores the store.
        {
            _failure ??= e;
            return null;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Closes the stores before the member leaves, because the next owner may use the same folders.</summary>
    public async ValueTask DisposeAsync()
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        _failure ??= new ObjectDisposedException(nameof(StepRun));
        _consumer.OnAssigned = null;
        _consumer.OnRevoked = null;
        try
        {
            await Task.WhenAll(_tasks.Select(task => task.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
            if (_barrier is not null) await _barrier.DisposeAsync().ConfigureAwait(false);
            await _committer.DisposeAsync().ConfigureAwait(false);
            await _consumer.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task InTurnAsync(Func<Task> work)
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_failure is { } earlier) ExceptionDispatchInfo.Throw(earlier);
            await work().ConfigureAwait(false);
        }
        catch (Exception e) // The tasks may be ahead of their last commit, so no later turn may commit or read them.
        {
            _failure ??= e;
            throw;
        }
        finally
        {
            _turn.Release();
        }
    }

    private Task AssignAsync(IReadOnlyCollection<TopicPartition> assigned)
    {
        foreach (var (topic, partition) in assigned)
            _tasks.Enqueue(partition < _context.Topics.Partitions ? new(_context, _consumer, partition) : throw Changed(topic));
        return Task.CompletedTask;
    }

    private async Task RevokeAsync(IReadOnlyCollection<TopicPartition> revoked)
    {
        _ = RefreshInputAsync();
        await CommitAsync().ConfigureAwait(false);
        for (var left = _tasks.Count; left > 0; left--)
            if (_tasks.Dequeue() is var task && revoked.Any(each => each.Partition == task.Partition))
                await task.DisposeAsync().ConfigureAwait(false);
            else _tasks.Enqueue(task);
    }

    /// <summary>Receives records and runs tasks for a short time, or until memory demands a commit.</summary>
    /// <returns>False if there is nothing more to do.</returns>
    private bool Work()
    {
        var limit = _context.Options.CommitInterval < MaxWait ? _context.Options.CommitInterval : MaxWait;
        var until = _context.Time.GetTimestamp() + (long)(limit.TotalSeconds * _context.Time.TimestampFrequency);
        for (var isBusy = true; isBusy;)
        {
            if (isBusy = _consumer.TryNext(out var records)) Find(records!.Partition.Partition)!.Receive(records);
            _consumer.Partitions.PassTurn(_context.Time);
            var nowMs = _context.NowMs;
            var cached = 0L;
            var uncommitted = 0L;
            foreach (var owned in _tasks)
            {
                cached = cached + (owned.Task?.CacheBytes ?? 0);
                uncommitted = uncommitted + (owned.Task?.UncommittedBytes ?? 0);
            }

            for (var left = _tasks.Count; left > 0; left--)
            {
                var owned = _tasks.Dequeue();
                _tasks.Enqueue(owned);
                owned.Refresh();
                if (owned.Task is not { } task) continue;
                if (_barrier is not null) owned.MoveBarriers(_barrier);
                cached = cached - task.CacheBytes;
                uncommitted = uncommitted - task.UncommittedBytes;
                while (task.TryStep(nowMs))
                {
                    isBusy = true;
                    _isFull = cached + task.CacheBytes > _context.Options.CacheBytes
                        || uncommitted + task.UncommittedBytes > _committer.MaxBytes;
                    if (_isFull || _context.Time.GetTimestamp() >= until) return true;
                }
                cached = cached + task.CacheBytes;
                uncommitted = uncommitted + task.UncommittedBytes;
            }
            if (_context.Time.GetTimestamp() >= until) return isBusy;
        }
        return false;
    }

    private async Task CommitAsync()
    {
        if (_context.Topics.ChangedIn(_context.Client.Metadata) is { } topic) throw Changed(topic);
        if (_tasks.Where(task => task.NeedsCommit).ToList() is { Count: > 0 } changed)
        {
            await _committer.CommitAsync(changed, _isFull).ConfigureAwait(false);
            _committedAt = _context.Time.GetTimestamp();
        }
        if (_tasks.Sum(owned => owned.Task?.CacheBytes) > _context.Options.CacheBytes)
            foreach (var owned in _tasks) owned.Task?.ClearCache();
        _isFull = false;
    }

    private void Warn()
    {
        if (_context.Time.GetElapsedTime(_warnedAt) < WarnInterval) return;
        _warnedAt = _context.Time.GetTimestamp();
        _committer.Warn();
        foreach (var task in _tasks) task.Warn(WarnAfter);
        var deleted = Array.Find(
            _context.Step.Inputs, input => _context.Client.Metadata.Topic(input.Topic)?.ErrorCode == ErrorCode.UnknownTopicOrPartition);
        if (deleted is not null && !_lacksInput) Log.InputDeleted(_context.Log, deleted.Topic, _context.Step.Group);
        _lacksInput = deleted is not null;
    }

    /// <summary>The group also revokes the partitions of a deleted topic, and then the consumer requests no metadata for it.</summary>
    private async Task RefreshInputAsync()
    {
        var topic = _context.Step.Inputs[0].Topic;
        try
        {
            await new TopicAdmin(_context.Client).ListAsync([topic], CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) // Only a warning depends on the answer. A run that has ended has closed its connections, and needs none.
        {
            if (_failure is null) Log.InputUnknown(_context.Log, _context.Step.Group, topic, e.Message);
        }
    }

    private OwnedTask? Find(int partition) => _tasks.FirstOrDefault(task => task.Partition == partition);

    private static IOException Changed(string topic) => new($"Topic '{topic}' has gained partitions or was re-created.");
}
