using System.Threading.Channels;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Streams;

/// <summary>Decides when the records that one run of a source has emitted are complete. Any thread may use it.</summary>
/// <remarks>
/// <para>A record is complete when it has no claims, the stream has passed it, and all earlier records of its partition are complete. A
/// later record at the sink proves nothing about an earlier one, because a stream may reorder its elements.</para>
/// <para>So a record that vanishes inside the stream is never committed. It delays a rebalance by at most <see cref="MaxWait"/>, and
/// <see cref="Check"/> fails the stream.</para>
/// </remarks>
internal sealed class OpenRecords(RecordConsumer consumer, TimeSpan maxProcessing, TimeProvider time)
{
    /// <summary>The source waits while this many records and results are not committable yet.</summary>
    private const int MaxOpen = 10_000;

    /// <summary>A transactional sink keeps all results of a record in memory, and refuses more than this number.</summary>
    private const int MaxResults = 1_000_000;

    /// <summary>A rebalance, or the end of the source, waits this long for the records that are inside the stream.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>In a stream that has always kept its order, a record counts as vanished this long after a later one has reached the
    /// sink.</summary>
    private static readonly TimeSpan MaxOvertaken = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<AssignedPartition, Queue<RecordOrigin>> _open = [];
    private ChannelWriter<RecordOrigin>? _transactions;
    private TaskCompletionSource? _changed;
    private RecordOrigin? _last;
    private Exception? _failure;
    private long _lastAtSink = -1;
    private int _load; // This is the number of open records, of records being written, and of the results of both.
    private int _writing;
    private bool _reorders;
    private bool _hasSinkEnded;
    private bool _hasLeftEarly;

    public RecordConsumer Consumer => consumer;

    /// <summary>The stream has cancelled the source without a failure, as <c>Take</c> does, so its last results may still arrive.</summary>
    public bool ExpectsResults { get; set; }

    public bool IsClosed { get; private set; }

    /// <summary>Opens the record that the consumer has received last.</summary>
    /// <returns>The record's claim, or null if another member gets the partition, so that the source must not emit the record.</returns>
    public Claim? Open(AssignedPartition partition, Offset offset)
    {
        lock (_lock)
        {
            if (_failure is not null) throw _failure;
            if (!consumer.Partitions.Begin(partition.Id, offset) || !consumer.Partitions.IsAssigned(partition)) return null;
            if (!_open.TryGetValue(partition, out var queue)) _open[partition] = queue = new();
            queue.Enqueue(_last = new(this, partition, offset, (_last?.Number ?? -1) + 1));
            _load++;
            return new(_last);
        }
    }

    /// <summary>The stream asks for the next record. The task ends when the source may emit it.</summary>
    public Task PassAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            Pass(_last);
            if (_load < MaxOpen) return Task.CompletedTask;
        }
        return UntilAsync(() => _load < MaxOpen || _failure is not null, cancellation);
    }

    /// <summary>The stream makes a result of an element.</summary>
    /// <exception cref="InvalidOperationException">The record is complete already.</exception>
    public Claim Derive(Claim from)
    {
        lock (_lock)
        {
            RequireIncomplete(from.Origin);
            from.Origin.Claims++;
            Change(from, uses: -1);
            return new(from.Origin);
        }
    }

    /// <summary>Adds to the counters of a claim.</summary>
    public void Change(Claim claim, int uses, int expansions = 0)
    {
        lock (_lock)
        {
            if (claim.Holds) claim.Origin.Claims--;
            claim.Uses = claim.Uses + uses;
            claim.Expansions = claim.Expansions + expansions;
            if (claim.Holds) claim.Origin.Claims++;
            Advance(claim.Origin.Partition);
        }
    }

    /// <summary>The program states that the emitted record itself needs no further work.</summary>
    public void Commit(Claim emitted)
    {
        lock (_lock)
        {
            Change(emitted, uses: -1);
            if (emitted.Origin.Claims == 0) Pass(emitted.Origin);
        }
    }

    /// <summary>A sink begins to send a result, and calls <see cref="Stored"/> when the broker has it.</summary>
    /// <inheritdoc cref="Derive"/>
    public Claim Send(Claim result)
    {
        lock (_lock)
        {
            Arrive(result.Origin);
            result.Origin.Sending++;
            return Derive(result);
        }
    }

    public void Stored(Claim sending)
    {
        lock (_lock)
        {
            sending.Origin.Sending--;
            Change(sending, uses: -1);
        }
    }

    /// <summary>Keeps a result until its record is complete. The channel then gets the record, and its reader calls
    /// <see cref="Written"/>.</summary>
    /// <exception cref="InvalidOperationException">The result can't be committed together with the offset of its record.</exception>
    public void Keep(Claim result, object record, ChannelWriter<RecordOrigin> transactions)
    {
        var origin = result.Origin;
        lock (_lock)
        {
            if ((_transactions ??= transactions) != transactions)
                throw new InvalidOperationException(
                    "A source can have only one transactional sink, because one transaction commits its offset");
            RequireIncomplete(origin);
            Arrive(origin);
            if (origin.State == OriginState.Abandoned && _hasLeftEarly)
                throw new InvalidOperationException(
                    $"{origin} produced a result more than {MaxWait} after its source completed. The result will not be committed");
            if (origin.State == OriginState.Abandoned) return; // The next owner of the partition makes this result again.
            if (origin.Results?.Count >= MaxResults) throw new InvalidOperationException(
                $"{origin} produced more than {MaxResults} results");
            (origin.Results ??= []).Add(record);
            _load++;
            Change(result, uses: -1);
        }
    }

    /// <summary>The transaction with the results of a record has ended.</summary>
    public void Written(RecordOrigin origin, bool isCommitted)
    {
        lock (_lock)
        {
            _writing--;
            Remove(origin, isCommitted);
        }
    }

    /// <summary>The sink gets no further results.</summary>
    public void EndSink(bool hasSucceeded)
    {
        lock (_lock)
        {
            if (hasSucceeded) Pass(_last);
            _hasSinkEnded = true;
            Wake();
        }
    }

    /// <summary>Returns when no open record holds up the transfer of these partitions to another member.</summary>
    public async Task ReleaseAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        await WaitAsync(() => !_open.Any(open => open.Value.Count > 0 && partitions.Contains(open.Key.Id))).ConfigureAwait(false);
        Abandon(partition => partitions.Contains(partition.Id));
    }

    /// <summary>The group has removed the member, or the member has left because the stream made no progress.</summary>
    public Task LoseAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        lock (_lock)
        {
            if (consumer.Partitions.IsStuck)
                Fail(Vanished(Heads().MinBy(head => head.Number)?.ToString() ?? "A record", "within max.poll.interval.ms"));
            Abandon(partition => partitions.Contains(partition.Id));
        }
        return Task.CompletedTask;
    }

    /// <summary>Returns when the consumer may leave its group, because no transaction needs its membership any more.</summary>
    public async Task CloseAsync()
    {
        if (ExpectsResults) await WaitAsync(() => _hasSinkEnded || !Heads().Any()).ConfigureAwait(false);
        lock (_lock)
        {
            IsClosed = true;
            _hasLeftEarly = ExpectsResults && !_hasSinkEnded;
            Abandon(_ => true);
        }
        await UntilAsync(() => _writing == 0, CancellationToken.None).ConfigureAwait(false); // The consumer limits this wait.
    }

    /// <summary>Fails the source if a record has vanished inside the stream. A timer calls this method.</summary>
    public void Check()
    {
        lock (_lock)
            foreach (var head in Heads())
            {
                if (time.GetElapsedTime(head.FirstSince ??= time.GetTimestamp()) > maxProcessing)
                    Fail(Vanished($"{head}", "within max.poll.interval.ms"));
                else if (!_reorders && head.Number < _lastAtSink && head.Claims > head.Sending
                    && time.GetElapsedTime(head.OvertakenSince ??= time.GetTimestamp()) > MaxOvertaken)
                    Fail(Vanished($"{head}", "although later records have"));
            }
    }

    private static InvalidOperationException Vanished(string record, string when) => new(
        $"{record} has not reached the sink {when}, so no later offset can be committed. If the stream drops a record in any stage other "
        + "than Where, WhereNot, Collect or SelectMany on the CommittableRecord itself, call its Commit() method");

    private IEnumerable<RecordOrigin> Heads() => _open.Values.Where(queue => queue.Count > 0).Select(queue => queue.Peek());

    private void Arrive(RecordOrigin origin)
    {
        _reorders |= origin.Number < _lastAtSink;
        _lastAtSink = Math.Max(_lastAtSink, origin.Number);
    }

    private void Pass(RecordOrigin? origin)
    {
        if (origin is null) return;
        origin.IsPassed = true;
        Advance(origin.Partition);
    }

    private void Advance(AssignedPartition partition)
    {
        if (!_open.TryGetValue(partition, out var queue)) return;
        while (queue.TryPeek(out var head) && head is { Claims: 0, IsPassed: true })
        {
            queue.Dequeue().State = OriginState.Complete;
            if (head.Results is not null && _transactions!.TryWrite(head)) _writing++;
            else Remove(head, isFinished: head.Results is null);
            Wake();
        }
    }

    /// <summary>A late result would be lost in a crash. The partition returns to its record, so that the last commit undoes the
    /// offset.</summary>
    private void RequireIncomplete(RecordOrigin origin)
    {
        if (origin.State != OriginState.Complete) return;
        var error = new InvalidOperationException(
            $"{origin} produced a result after it was committed. Emit all results for a record together, using ToMany or SelectMany");
        Abandon(partition => partition == origin.Partition);
        consumer.Partitions.Rewind(origin.Partition, origin.Offset);
        Fail(error);
        throw error;
    }

    private void Abandon(Func<AssignedPartition, bool> isMeant)
    {
        lock (_lock)
            foreach (var (partition, queue) in _open.Where(open => isMeant(open.Key)).ToList())
            {
                _open.Remove(partition);
                foreach (var origin in queue)
                {
                    origin.State = OriginState.Abandoned;
                    // A partition that is being revoked counts the record as dropped.
                    consumer.Partitions.Begin(partition.Id, origin.Offset);
                    Remove(origin, isFinished: false);
                }
            }
    }

    private void Remove(RecordOrigin origin, bool isFinished)
    {
        if (isFinished) consumer.Partitions.Finish(origin.Partition.Id, origin.Offset);
        _load -= 1 + (origin.Results?.Count ?? 0);
        origin.Results = null;
        Wake();
    }

    private void Fail(Exception error)
    {
        consumer.Partitions.Failed(_failure ??= error);
        Wake();
    }

    private void Wake()
    {
        _changed?.SetResult();
        _changed = null;
    }

    /// <summary>Waits for a condition, but ends before the consumer would treat the wait as a hanging callback.</summary>
    private async Task WaitAsync(Func<bool> condition)
    {
        using var limit = new CancellationTokenSource(MaxWait < maxProcessing / 2 ? MaxWait : maxProcessing / 2, time);
        await UntilAsync(condition, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task UntilAsync(Func<bool> condition, CancellationToken cancellation)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (condition()) return;
                changed = (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
            await changed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }
}
