using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>A partition number that the group has assigned to this instance. Its state is restored in the background, and then the
/// consumer feeds its task.</summary>
internal sealed class OwnedTask : IAsyncDisposable
{
    private readonly StepContext _context;
    private readonly ConsumerPartitions _partitions;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task<(StreamTask Task, RocksStore Store)> _restoring;

    /// <summary>The assignment of each input. A commit is refused if the consumer no longer has these objects.</summary>
    private readonly AssignedPartition[] _assigned;

    /// <summary>For each input, the pass that will move its barrier, or null.</summary>
    private readonly Task<JoinBarrier.Pass>?[] _passes = new Task<JoinBarrier.Pass>?[2];
    private Offset[] _committed = [];
    private long _waitsSince;
    private bool _hasWarnedOfTime;

    /// <summary>The failure that was last logged, while the task still retries.</summary>
    private BlockingFailure? _reported;

    /// <summary>The group assigns only the first input. The other input of a join follows it, whatever assignor the group has.</summary>
    public OwnedTask(StepContext context, RecordConsumer consumer, int partition)
    {
        _context = context;
        _partitions = consumer.Partitions;
        Partition = partition;
        _waitsSince = context.Time.GetTimestamp();
        var inputs = Array.ConvertAll(context.Step.Inputs, input => new TopicPartition(input.Topic, partition));
        _partitions.Add(inputs, areStarting: true);
        foreach (var input in inputs) _partitions.Change(input, p => p.Pause(true));
        _assigned = Array.ConvertAll(inputs, input => _partitions.Get(input, p => p));
        _restoring = System.Threading.Tasks.Task.Run(() => new TaskRestore(context, consumer, partition).RunAsync(inputs, _stop.Token));
        _restoring.ContinueWith(_ => _partitions.IsReadable.Set(), TaskScheduler.Default);
    }

    public int Partition { get; }

    /// <summary>The task, or null while its state is being restored.</summary>
    public StreamTask? Task { get; private set; }

    public bool NeedsCommit => Task is { } task && (task.HasChanges || task.Inputs.Where((input, i) => input.Next != _committed[i]).Any());

    /// <summary>Starts a restored task, resumes the inputs that have room again, and updates their positions.</summary>
    /// <exception cref="Exception">The restore has failed.</exception>
    public void Refresh()
    {
        if (Task is null && _restoring.IsCompleted) Start(_restoring.GetAwaiter().GetResult().Task);
        if (Task is null) return;
        foreach (var input in Task.Inputs)
        {
            var (position, lag, isPaused) = _partitions.Get(input.Partition, static p => (p.Position, p.Lag, p.IsPaused));
            input.IsCaughtUp = lag == 0;
            Task.NoteEnd(input, position + lag, _context.NowMs);
            if (!input.IsEmpty) continue;
            if (!position.IsNone) input.Next = position; // The position has also passed markers and aborted records.
            if (isPaused) _partitions.Change(input.Partition, static p => p.Pause(false));
        }
    }

    /// <summary>Moves the barrier of an input when the task has handled all records that a pass has found in the other input.</summary>
    /// <exception cref="Exception">The pass has failed.</exception>
    public void MoveBarriers(JoinBarrier barrier)
    {
        for (var i = 0; i < Task?.Inputs.Length; i++)
        {
            var input = Task.Inputs[i];
            var partner = Task.PartnerOf(Task.Inputs[i]);
            if (_passes[i] is { IsCompleted: true } ended && ended.GetAwaiter().GetResult() is var pass
                && partner.Next >= pass.After[partner.Partition])
            {
                input.Barrier = pass.Before[input.Partition];
                _passes[i] = null;
            }

            if (input.IsAtBarrier) _passes[i] ??= barrier.PassAsync();
        }
    }

    /// <summary>Takes records until their input is full. A full input is paused, so that the consumer returns other partitions.</summary>
    public void Receive(FetchedRecords records)
    {
        var input = Array.Find(Task!.Inputs, each => each.Partition == records.Partition)!;
        if (input.IsFull) _partitions.Change(input.Partition, static p => p.Pause(true));
        while (!input.IsFull && records.MoveNext())
        {
            var record = ConsumedRecord.Copy(records);
            input.Add(record);
            records.Accept(record.Offset);
        }
    }

    /// <summary>Returns the changes for a commit, and adds the offsets of all inputs. They are committed even if only timers have fired,
    /// because the coordinator then refuses the transaction of an instance that has lost the partition.</summary>
    public StateChanges TakeChanges(Dictionary<AssignedPartition, Offset> offsets)
    {
        var inputs = Task!.Inputs;
        for (var i = 0; i < inputs.Length; i++) offsets[_assigned[i]] = _committed[i] = inputs[i].Next;
        _waitsSince = _context.Time.GetTimestamp();
        var byOrigin = inputs.ToDictionary(input => _context.OriginOf(input.Partition.Topic), input => input.Next.Value);
        return Task.TakeChanges(byOrigin, _context.IdOf(_context.Step.Changelog));
    }

    /// <summary>Logs why the task makes no progress.</summary>
    public void Warn(TimeSpan warnAfter)
    {
        var group = _context.Step.Group;
        var waited = _context.Time.GetElapsedTime(_waitsSince);
        var awaited = Task is null ? "its state" : Array.Find(Task.Inputs, input => input.IsEmpty && !input.IsCaughtUp)?.Partition.Topic;
        if (awaited is not null && waited > warnAfter) Log.Waits(_context.Log, Partition, group, waited, awaited);
        if (awaited is null || waited > warnAfter) _waitsSince = _context.Time.GetTimestamp();
        if (Task is null) return;
        Report(Task.Blocking);
        var holdsTimers = Task.HoldsTimers(_context.NowMs);
        if (holdsTimers && !_hasWarnedOfTime)
            Log.TimeStands(_context.Log, Partition, group, DateTimeOffset.FromUnixTimeMilliseconds(Task.TimeMs));
        _hasWarnedOfTime = holdsTimers;
    }

    /// <summary>Ends the restore or closes the store. The consumer removes the first input itself.</summary>
    public async ValueTask DisposeAsync()
    {
        _partitions.Remove(_assigned.Skip(1).Where(_partitions.IsAssigned).Select(input => input.Id).ToList());
        await _stop.CancelAsync().ConfigureAwait(false);
        await ((Task)_restoring).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // A failed restore has closed its store.
        _stop.Dispose();
        if (_restoring.IsCompletedSuccessfully) _restoring.Result.Store.Dispose();
    }

    private void Report(BlockingFailure? failure)
    {
        var group = _context.Step.Group;
        if (failure is not null && !ReferenceEquals(failure, _reported))
            Log.Blocked(_context.Log, failure.Error, Partition, group, failure.Position, failure.Attempts, failure.Error.Message);
        if (failure is null != _reported is null) _partitions.Change(_assigned[0].Id, p => p.IsBlockedByKey = failure is not null);
        _reported = failure;
    }

    private void Start(StreamTask task)
    {
        foreach (var (input, recorded) in task.Inputs.Zip(_context.Record.Inputs))
            _partitions.Change(input.Partition, p =>
            {
                p.Seek(input.Next);
                // The next run finds out which records are gone. A table needs only the latest record of a key, so it may have gaps.
                p.FailsOutOfRange = true;
                if (_context.Options.FailOnDataLoss && !recorded.IsTable)
                    p.FailsAtGapsFrom = new(recorded.AcceptedGaps.ElementAtOrDefault(Partition));
            });
        foreach (var input in task.Inputs)
            if (task.Inputs.Length > 1 && task.PartnerOf(input).Input.Writer is not null) input.Barrier = Offset.Zero;
        _partitions.Start(task.Inputs.Select(input => input.Partition));
        // The first commit gives the group its offsets again, if they have expired.
        Task = task;
        _committed = Array.ConvertAll(task.Inputs, _ => Offset.None);
    }
}
