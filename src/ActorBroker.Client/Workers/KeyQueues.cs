using System.Runtime.InteropServices;
using ActorBroker.Client.Consuming;

namespace ActorBroker.Client.Workers;

/// <summary>Decides which worker gets which record of a topic, and when. The records of one key are processed one at a time, even if one of
/// them fails. Different keys wait for each other only if there are more keys than workers.</summary>
/// <remarks>
/// <para>No clock, actor or sending here: the owner calls <see cref="Tick"/> once a second, and carries out the steps of
/// <see cref="TryTake"/> after each call.</para>
/// <para>A worker is stopped after each failure, when its key has been idle, and after some records if other keys wait for a worker. Until
/// it has stopped, its key waits, and it counts for <see cref="WorkerOptions.MaxKeysAtOnce"/>.</para>
/// </remarks>
internal sealed class KeyQueues(WorkerOptions options)
{
    /// <summary>The number of records after which a worker makes room for other keys.</summary>
    private const int MaxTurn = 100;

    private readonly int _confirmTicks = Ticks(options.ConfirmTimeout);
    private readonly int _idleTicks = Ticks(options.IdleTimeout);
    private readonly Dictionary<(RecordKey? Key, int? Partition), KeyQueue> _queues = [];
    private readonly Dictionary<int, PartitionLoad> _loads = [];
    private readonly Queue<KeyStep> _steps = new();

    /// <summary>Queues that were ready and had no worker when they were added.</summary>
    private readonly Queue<KeyQueue> _withoutWorker = new();

    /// <summary>The workers without records, with the longest idle worker first.</summary>
    private readonly LinkedList<KeyQueue> _idle = [];

    private int _tick;
    private int _workers;
    private int _stopping;

    /// <summary>There are no unfinished records.</summary>
    public bool IsEmpty => _loads.Values.All(load => load.Records == 0);

    public bool TryTake(out KeyStep step) => _steps.TryDequeue(out step);

    /// <summary>Receives the next record of a partition. Records without a key are processed one after the other in each
    /// partition.</summary>
    public void Receive(Record<byte[]> record)
    {
        var partition = record.Partition!.Value;
        var id = (record.Key, record.Key is null ? partition : (int?)null);
        ref var queue = ref CollectionsMarshal.GetValueRefOrAddDefault(_queues, id, out _);
        queue ??= new(id.Item1, id.Item2);
        queue.Records.Enqueue(record);
        ref var load = ref CollectionsMarshal.GetValueRefOrAddDefault(_loads, partition, out _);
        load.Records++;
        load.LastReceived = record.Offset;
        // The offset goes back if the partition is read again, as after a rebalance.
        load.LastBegun = Math.Min(load.LastBegun, record.Offset - 1);
        PauseOrResume(partition, ref load);
        if (queue.State == QueueState.Empty) Continue(queue);
    }

    /// <summary>The worker has processed the record of a step, or the failure policy has dead-lettered or skipped it.</summary>
    /// <returns>The record, or null if the step has already ended, for example by its timeout.</returns>
    public Record<byte[]>? Finish(in KeyStep step)
    {
        if (!IsCurrent(step)) return null;
        var queue = step.Queue!;
        var record = queue.Records.Dequeue();
        Release(record.Partition!.Value);
        queue.Failure = null;
        Continue(queue);
        return record;
    }

    /// <summary>The worker has failed to process the record of a step, or the dead-letter topic could not store it. The failure policy
    /// decides what follows.</summary>
    public void Fail(in KeyStep step, Exception error)
    {
        if (!IsCurrent(step)) return;
        var queue = step.Queue!;
        if (step.Kind == StepKind.StoreDeadLetter)
        {
            BackOff(queue, queue.Failure!); // Only a record that has failed becomes a dead letter.
            return;
        }
        var failure = RecordFailure.After(queue.Failure, error, options.FailurePolicy);
        queue.Failure = failure;
        _steps.Enqueue(new(StepKind.ReportFailure, queue));
        if (queue.Worker == WorkerState.Running) StopWorker(queue);
        switch (failure.Action)
        {
            case FailureAction.Retry:
                BackOff(queue, failure);
                break;
            case FailureAction.DeadLetter:
                Begin(queue, StepKind.StoreDeadLetter);
                break;
            case FailureAction.Skip:
                Begin(queue, StepKind.Skip);
                break;
            case FailureAction.Stop:
                Enter(queue, QueueState.BackingOff);
                _steps.Enqueue(new(StepKind.Stop, queue));
                break;
        }
    }

    /// <summary>The delay of a <see cref="StepKind.BackOff"/> is over.</summary>
    public void Retry(KeyQueue queue)
    {
        if (queue is { State: QueueState.BackingOff, Failure.Action: not FailureAction.Stop }) Continue(queue);
    }

    /// <summary>The worker of a queue has stopped, whether by a <see cref="StepKind.StopWorker"/> or by itself.</summary>
    /// <param name="cause">The worker's exception, or null if it did not fail.</param>
    public void WorkerStopped(KeyQueue queue, Exception? cause)
    {
        if (queue.Worker == WorkerState.Stopping) _stopping--;
        queue.Worker = WorkerState.None;
        _workers--;
        EndIdling(queue);
        if (queue.State is QueueState.Ready or QueueState.Empty) Continue(queue);
        else if (queue.State == QueueState.Busy && !queue.IsOutOfAttempts)
            Fail(Current(queue), cause ?? new InvalidOperationException("The worker stopped before it confirmed the record"));
        StartWorkers();
    }

    /// <summary>Drops records that are not in progress.</summary>
    /// <param name="partition">The partition, or null for all partitions.</param>
    /// <param name="areGapsKept">True keeps the records before the last record that a worker has begun, so that no processed record lies
    /// after the committed offset. Failed records are dropped anyway, because they could take long.</param>
    /// <param name="dropped">Called for each record.</param>
    public void Drop(int? partition, bool areGapsKept, Action<Record<byte[]>> dropped)
    {
        foreach (var queue in _queues.Values.ToList())
        {
            var isFirstDropped = false;
            var count = queue.Records.Count;
            for (var i = 0; i < count; i++)
            {
                var record = queue.Records.Dequeue();
                var isGap = areGapsKept && queue.State != QueueState.BackingOff
                    && record.Offset < _loads[record.Partition!.Value].LastBegun;
                if (isGap || (partition is not null && record.Partition != partition) || (i == 0 && queue.State == QueueState.Busy))
                {
                    queue.Records.Enqueue(record);
                    continue;
                }
                isFirstDropped |= i == 0;
                Release(record.Partition!.Value);
                dropped(record);
            }
            if (!isFirstDropped) continue;
            queue.Failure = null;
            if (queue.State == QueueState.BackingOff) Continue(queue);
        }
    }

    /// <summary>Handles idle and confirmation timeouts. The owner calls it once a second.</summary>
    public void Tick()
    {
        _tick++;
        while (_idle.First?.Value is { } idle && _tick - idle.Since > _idleTicks) StopWorker(idle);
        foreach (var queue in _queues.Values)
            if (queue is { State: QueueState.Busy, Worker: WorkerState.Running } && _tick - queue.Since > _confirmTicks)
                Fail(Current(queue), options.Timeout());
        CheckPartitions();
    }

    /// <summary>Returns a queue whose worker got its record exactly this many seconds ago, or null.</summary>
    public KeyQueue? BusyFor(int seconds) => _queues.Values.FirstOrDefault(
        queue => queue is { State: QueueState.Busy, Worker: WorkerState.Running } && _tick - queue.Since == seconds + 1);

    /// <summary>The step has neither finished nor failed.</summary>
    public static bool IsCurrent(in KeyStep step) => step.Queue is { State: QueueState.Busy } queue && queue.Step == step.Number;

    /// <summary>Finds partitions whose first unfinished record is too far behind, and those that are paused behind a failing key.</summary>
    private void CheckPartitions()
    {
        var backlogs = new Dictionary<int, PartitionBacklog>();
        foreach (var partition in _loads.Keys) backlogs[partition] = new();
        foreach (var queue in _queues.Values)
            foreach (var record in queue.Records) backlogs[record.Partition!.Value].Add(queue, record.Offset);
        foreach (var (partition, backlog) in backlogs)
        {
            ref var load = ref CollectionsMarshal.GetValueRefOrNullRef(_loads, partition);
            load.IsAhead = load.LastReceived - (backlog.FirstOffset ?? load.LastReceived) >= options.MaxOffsetsAhead;
            PauseOrResume(partition, ref load);
            // A pause that ends when the healthy keys catch up is ordinary back-pressure.
            var isBlocked = load.IsPaused
                && (backlog.FailingRecords > options.MaxWaitingRecords / 2 || (load.IsAhead && backlog.IsFirstFailing));
            SetBlocked(partition, ref load, isBlocked ? backlog.Failing : null);
        }
    }

    /// <param name="failing">The key behind which the partition is paused, or null if there is none.</param>
    private void SetBlocked(int partition, ref PartitionLoad load, KeyQueue? failing)
    {
        var isBlocked = failing is not null;
        if (isBlocked == load.IsBlocked) return;
        load.IsBlocked = isBlocked;
        _steps.Enqueue(new(isBlocked ? StepKind.Block : StepKind.Unblock, failing, Partition: partition));
    }

    private void BackOff(KeyQueue queue, RecordFailure failure)
    {
        Enter(queue, QueueState.BackingOff);
        _steps.Enqueue(new(StepKind.BackOff, queue, Delay: options.FailurePolicy.BackoffAfter(failure.Attempts)));
    }

    /// <summary>Continues with the first record of the queue.</summary>
    private void Continue(KeyQueue queue)
    {
        EndIdling(queue);
        if (queue.Records.Count == 0)
        {
            Enter(queue, QueueState.Empty);
            if (queue.Worker == WorkerState.None) Remove(queue);
            if (queue.Worker != WorkerState.Running) return;
            _idle.AddLast(queue.Idle);
            StartWorkers();
        }
        else if (queue.Failure is { Action: FailureAction.DeadLetter })
        {
            Begin(queue, StepKind.StoreDeadLetter);
        }
        else if (queue.Worker == WorkerState.Running && (++queue.Turn < MaxTurn || _withoutWorker.Count <= _stopping))
        {
            Begin(queue, StepKind.Process);
        }
        else
        {
            Enter(queue, QueueState.Ready);
            if (queue.Worker == WorkerState.Running) StopWorker(queue);
            if (queue.Worker == WorkerState.None) _withoutWorker.Enqueue(queue);
            StartWorkers();
        }
    }

    /// <summary>Starts workers for the waiting queues, up to the limit, and stops idle workers to make room.</summary>
    private void StartWorkers()
    {
        while (_workers < options.MaxKeysAtOnce && _withoutWorker.TryDequeue(out var queue))
        {
            if (queue.Records.Count == 0)
            {
                Remove(queue); // The records were dropped.
                continue;
            }
            _workers++;
            queue.Worker = WorkerState.Running;
            queue.Turn = 0;
            Begin(queue, StepKind.Process);
        }
        while (_stopping < _withoutWorker.Count && _idle.First?.Value is { } idle) StopWorker(idle);
    }

    private void StopWorker(KeyQueue queue)
    {
        EndIdling(queue);
        queue.Worker = WorkerState.Stopping;
        _stopping++;
        _steps.Enqueue(new(StepKind.StopWorker, queue));
    }

    private void EndIdling(KeyQueue queue)
    {
        if (queue.Idle.List is not null) _idle.Remove(queue.Idle);
    }

    private void Remove(KeyQueue queue) => _queues.Remove((queue.Key, queue.Partition));

    private void Begin(KeyQueue queue, StepKind kind)
    {
        var record = queue.Records.Peek();
        ref var load = ref CollectionsMarshal.GetValueRefOrNullRef(_loads, record.Partition!.Value);
        load.LastBegun = Math.Max(load.LastBegun, record.Offset);
        Enter(queue, QueueState.Busy);
        _steps.Enqueue(new(kind, queue, ++queue.Step));
    }

    private void Release(int partition)
    {
        ref var load = ref CollectionsMarshal.GetValueRefOrNullRef(_loads, partition);
        load.Records--;
        PauseOrResume(partition, ref load);
    }

    /// <summary>A paused partition continues when half of its records are finished.</summary>
    private void PauseOrResume(int partition, ref PartitionLoad load)
    {
        var mustPause = load.IsAhead || load.Records >= options.MaxWaitingRecords
            || (load.IsPaused && load.Records > options.MaxWaitingRecords / 2);
        if (mustPause == load.IsPaused) return;
        load.IsPaused = mustPause;
        _steps.Enqueue(new(mustPause ? StepKind.Pause : StepKind.Resume, null, Partition: partition));
        if (!mustPause) SetBlocked(partition, ref load, failing: null);
    }

    private void Enter(KeyQueue queue, QueueState state)
    {
        queue.State = state;
        queue.Since = _tick;
    }

    private static KeyStep Current(KeyQueue queue) => new(StepKind.Process, queue, queue.Step);

    private static int Ticks(TimeSpan time) => (int)Math.Min(int.MaxValue / 2, Math.Ceiling(time.TotalSeconds));

    /// <param name="Records">The number of unfinished records.</param>
    /// <param name="LastReceived">The offset of the last record.</param>
    /// <param name="LastBegun">The highest offset that a worker has got.</param>
    /// <param name="IsAhead">See <see cref="WorkerOptions.MaxOffsetsAhead"/>.</param>
    /// <param name="IsBlocked">Whether the partition is paused behind a failing key. A tick sets it.</param>
    private record struct PartitionLoad(int Records, bool IsPaused, long LastReceived, long LastBegun, bool IsAhead, bool IsBlocked);
}
