using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Producing;

/// <summary>
/// Sends records to the leaders of their partitions. <see cref="Accumulator"/> makes the decisions; this class owns the lock, the threads,
/// the timer and the connections.
/// </summary>
/// <remarks>
/// Sending involves no thread handoff: the caller adds the record to a batch, and if the broker is idle, the caller also sends the batch.
/// Otherwise the thread that receives the broker's responses sends the next one.
/// </remarks>
internal sealed partial class RecordProducer : IAsyncDisposable
{
    private readonly KafkaClient _client;
    private readonly ProducerOptions _options;
    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private readonly ProducerMetrics _metrics;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new(); // The lock guards all fields below. No user code runs under it.
    private readonly Accumulator _accumulator;
    private readonly Dictionary<string, Queue<WaitingRecord>> _waiting = [];
    private readonly List<ProduceCall> _calls = [];
    private readonly HashSet<ProducerBatch> _failing = []; // These batches have left the accumulator, and a flush waits for their errors.
    private long _failedRecords;
    private TaskCompletionSource? _room; // This task completes when there is room in the buffer.
    private TimeSpan _timerAt = TimeSpan.MaxValue;
    private TimeSpan _refreshedAt;
    private bool _isMaintaining;
    private volatile Exception? _notReady; // This is the error of the last request for metadata or the producer's id.
    private volatile Exception? _failure;
    private bool _isDisposed;

    public RecordProducer(KafkaClient client, ProducerOptions options)
    {
        _client = client;
        _options = options;
        _time = client.Options.Time;
        _log = client.Options.Logging.CreateLogger<RecordProducer>();
        _started = _time.GetTimestamp();
        _accumulator = new(_options, new Random());
        _metrics = new(client.Options.ClientId, _options.BufferBytes);
        Interceptors = new(_options.Interceptors, _log);
        Prepared = new(client, this, _options.MaxBlock);
        client.MetadataChanged += OnMetadataChanged;
        using (ExecutionContext.SuppressFlow())
            _timer = _time.CreateTimer(
                static producer => ((RecordProducer)producer!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public Interceptors Interceptors { get; }

    public PreparedSends Prepared { get; }

    /// <summary>The number of records that were not delivered. Read it after <see cref="FlushAsync"/>.</summary>
    public long FailedRecords
    {
        get
        {
            lock (_lock) return _failedRecords;
        }
    }

    /// <summary>The error of the first undelivered record, or null if none has failed. Read it after <see cref="FlushAsync"/>.</summary>
    public Exception? Failure => _failure;

    private TimeSpan Now => _time.GetElapsedTime(_started);

    /// <summary>Assigns all further records to the next transaction. All earlier records must be stored.</summary>
    public void BeginTransaction(ProducerIdentity identity)
    {
        lock (_lock) _accumulator.BeginTransaction(identity);
    }

    /// <summary>Adds a record to a batch. Waits only while the buffer is full or the topic's metadata are unknown; records of one topic
    /// keep their order even then.</summary>
    /// <exception cref="KafkaException">The topic or the partition does not exist, the record is too large, or <c>max.block.ms</c> is
    /// over.</exception>
    /// <exception cref="ObjectDisposedException">The producer was disposed.</exception>
    public ValueTask<Delivery> SendAsync(in ProducerRecord record, CancellationToken cancellation)
    {
        var bytes = record.MaxBytes;
        if (bytes > _options.MaxRequestBytes)
            throw new KafkaException(
                ErrorCode.MessageTooLarge,
                $"A record for topic '{record.Topic}' takes up to {bytes} bytes, which exceeds max.request.size "
                + $"({_options.MaxRequestBytes})");
        if (_options.Partitioner is not null && record.Partition is null && TryPlace(record, out var placed))
            return SendAsync(placed, cancellation);

        Delivery delivery;
        bool mustAct;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_accumulator.Topic(record.Topic) is not { } topic || _accumulator.IsFull || record.Partition >= topic.Count
                || (_options.Partitioner is not null && record.Partition is null)
                || (_waiting.Count > 0 && _waiting.ContainsKey(record.Topic)))
                return new(WaitAsync(new(record.Copy()), cancellation));
            delivery = Append(topic, record, bytes);
            mustAct = MustAct;
        }
        if (mustAct) Act(isCaller: true);
        return new(delivery);
    }

    /// <summary>Sends all batches, and waits until each record that was sent before has a result.</summary>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        await Prepared.FlushAsync().WaitAsync(cancellation).ConfigureAwait(false);
        Task[] waiting;
        lock (_lock) waiting = [.. _waiting.Values.SelectMany(records => records).Select(record => record.Task)];
        await Task.WhenAll(waiting).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        List<ProducerBatch> batches;
        lock (_lock) batches = [.. _accumulator.Flush(Now), .. _accumulator.Expired, .. _failing];
        Act(isCaller: true);
        for (var i = 0; i < batches.Count; i++)
        {
            var answer = batches[i].Answer;
            await ((Task)answer.WaitAsync(cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (answer is { IsCompletedSuccessfully: true, Result.Halves: { } halves }) batches.AddRange([halves.First, halves.Second]);
        }
    }

    /// <summary>Waits until a record has a result, or no broker answers for <c>ask.timeout.ms</c>.</summary>
    /// <returns>The reason why no broker answers, or null if the record has a result.</returns>
    public async Task<Exception?> ProblemOfAsync(Task result)
    {
        while (true)
        {
            await result.WaitAsync(_options.AskTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (result.IsCompleted) return null;
            if (_client.Outage is { } outage)
                return new KafkaException(
                    ErrorCode.RequestTimedOut, $"The record is still queued because no broker is reachable: {outage.Message}", outage);
        }
    }

    /// <summary>Stops at once. Records that were not delivered fail, so call <see cref="FlushAsync"/> before.</summary>
    public ValueTask DisposeAsync() => StopAsync(Disposed());

    /// <inheritdoc cref="DisposeAsync"/>
    /// <param name="why">The result of records that were not delivered.</param>
    public async ValueTask StopAsync(Exception why)
    {
        List<ProducerBatch> batches;
        List<WaitingRecord> waiting;
        lock (_lock)
        {
            if (_isDisposed) return;
            _isDisposed = true;
            batches = [.. _accumulator.Flush(Now), .. _accumulator.Expired];
            waiting = [.. _waiting.Values.SelectMany(records => records)];
            _room?.TrySetResult();
        }
        _client.MetadataChanged -= OnMetadataChanged;
        // The batches keep their memory, because a connection may still read it.
        foreach (var batch in batches) Fail(batch, why);
        foreach (var record in waiting) record.TrySetException(why);
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _timer.DisposeAsync().ConfigureAwait(false);
        _stopping.Dispose();
        _metrics.Dispose();
    }

    /// <summary>A request was answered.</summary>
    /// <param name="answers">One answer for each batch of the request.</param>
    public void Answered(ProduceCall call, ProduceResponse.Partition[] answers)
    {
        var results = new BatchOutcome[call.Batches.Count];
        lock (_lock)
        {
            var now = Now;
            for (var i = 0; i < results.Length; i++)
            {
                var batch = call.Batches[i];
                var answer = answers[i];
                if (answer.ErrorCode is ErrorCode.None or ErrorCode.DuplicateSequenceNumber)
                {
                    _accumulator.Stored(batch, now);
                    continue;
                }
                batch.LastError = new KafkaException(
                    answer.ErrorCode, answer.ErrorMessage is { } message ? $"{batch.Partition}: {message}" : null);
                results[i] = _accumulator.Refused(batch, answer.ErrorCode, ErrorTexts.IsRetriable(answer.ErrorCode), now);
                if (results[i] == BatchOutcome.Failed) _failing.Add(batch);
            }
            Ended(call);
        }
        for (var i = 0; i < results.Length; i++)
        {
            var batch = call.Batches[i];
            if (results[i] == BatchOutcome.Stored) Deliver(batch, answers[i].BaseOffset);
            else Judge(batch, results[i]);
        }
        Act(isCaller: false);
    }

    /// <summary>A request has failed, and the broker may have processed it if it was sent.</summary>
    public void Unanswered(ProduceCall call, Exception error)
    {
        var results = new BatchOutcome[call.Batches.Count];
        lock (_lock)
        {
            var now = Now;
            for (var i = 0; i < results.Length; i++)
            {
                call.Batches[i].LastError = error;
                results[i] = _accumulator.Refused(
                    call.Batches[i], call.Connection is null ? ErrorCode.NetworkException : null, Retry.IsRetriable(error), now);
                if (results[i] == BatchOutcome.Failed) _failing.Add(call.Batches[i]);
            }
            Ended(call);
        }
        for (var i = 0; i < results.Length; i++) Judge(call.Batches[i], results[i]);
        Act(isCaller: false);
    }

    private static ObjectDisposedException Disposed() =>
        new(nameof(ActorBrokerClient), "The client was closed before the record was delivered");

    private Delivery Append(TopicQueues topic, in ProducerRecord record, long bytes)
    {
        var nowMs = record.TimestampMs ?? _time.GetUtcNow().ToUnixTimeMilliseconds();
        if (_accumulator.Append(topic, record, bytes, nowMs) is { } delivery) return delivery;
        _accumulator.Open(topic, record, bytes, Now);
        return _accumulator.Append(topic, record, bytes, nowMs)!.Value;
    }

    private void Ended(ProduceCall call)
    {
        _calls.Remove(call);
        _accumulator.Answered(call.Broker);
        _metrics.RequestsInFlight = _calls.Count;
        _metrics.BufferedBytes = _accumulator.BufferedBytes;
    }

    private void Judge(ProducerBatch batch, BatchOutcome result)
    {
        switch (result)
        {
            case BatchOutcome.Repeat:
                Log.Repeated(_log, batch.Partition, batch.Records, batch.Attempts, batch.LastError!.Message);
                break;
            case BatchOutcome.Split:
                Log.Split(_log, batch.Partition, batch.Records);
                batch.Release();
                break;
            default:
                Fail(batch, batch.LastError is KafkaException { IsRetriable: false } refused ? refused : NotInTime(batch));
                batch.Release();
                break;
        }
    }

    private void Deliver(ProducerBatch batch, Offset first)
    {
        if (batch.Succeed(first))
        {
            _metrics.Finished(batch, Now, error: null);
            Interceptors.OnAcknowledged(batch, first, error: null);
        }
        batch.Release();
    }

    private void Fail(ProducerBatch batch, Exception error)
    {
        lock (_lock)
        {
            _failing.Remove(batch);
            // This comes first, because FlushAsync may return as soon as the batch has its result.
            if (!batch.Answer.IsCompleted) _failure ??= error;
            if (!batch.Fail(error)) return;
            _failedRecords += batch.Records;
        }
        _metrics.Finished(batch, Now, error);
        Interceptors.OnAcknowledged(batch, Offset.None, error);
        Log.NotDelivered(_log, batch.Partition, batch.Records, error.Message);
    }

    private KafkaException NotInTime(ProducerBatch batch)
    {
        var why = batch.LastError ?? _notReady ?? (batch.Queue.Leader is null ? new KafkaException(ErrorCode.LeaderNotAvailable) : null);
        return new(
            why is KafkaException { Code: var code } ? code : ErrorCode.RequestTimedOut,
            $"{batch.Partition}: not delivered after {batch.Attempts} attempts in {(Now - batch.Started).TotalSeconds:0.#} s"
            + (why is null ? "" : $": {why.Message}"),
            why);
    }
}
