using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Commits the results, the changes of state and the offsets of tasks in one transaction, and then updates their stores.</summary>
/// <remarks>The transaction begins when the handlers have ended, so a slow handler can't make it time out.</remarks>
internal sealed class StepCommitter(StepContext context, RecordConsumer consumer) : IAsyncDisposable
{
    private const long SmallestBytes = 64 << 10, LargestBytes = 8 << 20;

    /// <summary>Some joins drop records by design, so their warning is rare.</summary>
    private static readonly TimeSpan UnmatchedWarnInterval = TimeSpan.FromMinutes(10);

    private readonly TransactionalProducer _producer = new(context.Client, context.Producing);
    private long _late;
    private long _deadLetters;
    private long _skipped;
    private long _unmatched;

    /// <summary>The timestamp of the last warning about unmatched records, or null.</summary>
    private long? _unmatchedWarnedAt;
    private Exception? _firstError;

    public bool HasCommitted { get; private set; }

    /// <summary>The size at which the tasks must commit. It starts small and grows while commits are fast, because under a quota or on a
    /// slow network a large transaction would time out at each attempt.</summary>
    public long MaxBytes { get; private set; } = SmallestBytes;

    /// <summary>Takes over the transactional id. This aborts the open transaction of the previous run, for which a restore would
    /// wait.</summary>
    public async Task FenceAsync(CancellationToken cancellation) =>
        await (await _producer.BeginAsync(cancellation).ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);

    /// <param name="isFull">Whether the size of the changes has caused this commit.</param>
    /// <exception cref="Exception">The transaction may be committed or not. The tasks must not be used again.</exception>
    public async Task CommitAsync(List<OwnedTask> tasks, bool isFull)
    {
        var offsets = new Dictionary<AssignedPartition, Offset>();
        var written = new List<(StreamTask Task, StateChanges Changes, Delivery Last)>();
        var transaction = await _producer.BeginAsync().ConfigureAwait(false);
        var started = context.Time.GetTimestamp();
        await using (transaction.ConfigureAwait(false))
        {
            foreach (var owned in tasks)
            {
                var task = owned.Task!;
                var changes = owned.TakeChanges(offsets);
                var last = default(Delivery);
                foreach (var result in task.Results.Records) await transaction.SendAsync(result).ConfigureAwait(false);
                foreach (var (key, value) in changes.Records)
                    last = await transaction.SendAsync(new(context.Step.Changelog, key, ConsumedRecord.Optional(value), task.Partition))
                        .ConfigureAwait(false);
                written.Add((task, changes, last));
            }
            await consumer.CommitAsync(transaction, offsets, CancellationToken.None).ConfigureAwait(false);
            await transaction.CommitAsync().ConfigureAwait(false);
        }
        if (context.Time.GetElapsedTime(started) > context.Producing.TransactionTimeout / 5)
            MaxBytes = Math.Max(SmallestBytes, MaxBytes / 2);
        else if (isFull) MaxBytes = Math.Min(LargestBytes, MaxBytes + (MaxBytes / 4));
        foreach (var (task, changes, last) in written)
        {
            task.State.Apply(changes, context.CheckpointAt(await last.OffsetAsync().ConfigureAwait(false) + 1));
            Count(task);
            task.Results.Clear();
        }
    }

    /// <summary>Logs the late records and dead letters since the last call, so that a flood of them is no flood of lines.</summary>
    public void Warn()
    {
        var group = context.Step.Group;
        var topology = context.Step.Topology;
        if (_late > 0) Log.Late(context.Log, group, _late, topology.LateTopic);
        if (_deadLetters > 0) Log.DeadLetters(context.Log, _firstError, group, _deadLetters, context.Options.FailurePolicy.DeadLetterTopic);
        if (_skipped > 0) Log.Skipped(context.Log, _firstError, group, _skipped);
        _late = 0;
        _deadLetters = 0;
        _firstError = null;
        _skipped = 0;
        if (_unmatched == 0 || (_unmatchedWarnedAt is { } at && context.Time.GetElapsedTime(at) < UnmatchedWarnInterval)) return;
        Log.Unmatched(context.Log, group, _unmatched);
        _unmatched = 0;
        _unmatchedWarnedAt = context.Time.GetTimestamp();
    }

    /// <summary>Makes a waiting commit fail, by closing the producer and all connections of the run. Any thread may call it.</summary>
    public async Task GiveUpAsync()
    {
        await _producer.DisposeAsync().ConfigureAwait(false);
        await context.Client.DisposeAsync().ConfigureAwait(false);
    }

    public ValueTask DisposeAsync()
    {
        Warn();
        return _producer.DisposeAsync();
    }

    private void Count(StreamTask task)
    {
        var results = task.Results;
        HasCommitted |= results.Records.Count > 0;
        _late = _late + results.Late;
        _deadLetters = _deadLetters + results.DeadLetters;
        _firstError = _firstError ?? results.FirstError;
        _skipped += results.Skipped;
        _unmatched += results.Unmatched;
        StreamsMetrics.Committed(context.Step.Group, results);
    }
}
