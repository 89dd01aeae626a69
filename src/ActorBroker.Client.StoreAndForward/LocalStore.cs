using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Forwarding;
using ActorBroker.Client.Producing;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;
using Log = ActorBroker.Client.Forwarding.Log;

namespace ActorBroker.Client;

/// <summary>
/// Writes records to local disk, forwards them to the brokers, and deletes them once they are acknowledged. The records survive application
/// crashes and cluster outages.
/// </summary>
/// <remarks>
/// Ordering is preserved within each partition, and records with the same key go to the same partition. The broker stores each record once,
/// even if the application is killed. Duplicates are possible only after a power failure, or if the application restarts more than a day
/// later. A record that the broker rejects permanently, for example because it is too large, is dead-lettered.
/// </remarks>
public sealed class LocalStore : IAsyncDisposable
{
    /// <summary>The local log with the refused records. Brokers have no topic of this name.</summary>
    private const string Refused = "__refused";

    /// <summary>The store refuses a record above this size.</summary>
    private const int MaxRecordBytes = 64 << 20;

    /// <summary>The size limit for the records that wait for the disk.</summary>
    private const long MaxPendingBytes = 64 << 20;

    private static readonly ConcurrentDictionary<LocalStore, bool> All = new();

    private readonly KafkaClient _client;
    private readonly LocalStoreOptions _options;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly LogDirectory _directory;
    private readonly LogConfig _config;
    private readonly Lock _lock = new();
    private readonly Dictionary<TopicPartition, LocalQueue> _queues = [];
    private readonly List<Task> _forwarders = [];
    private readonly Signal _work = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _writer;
    private TaskCompletionSource _progress = NewSignal(); // The writer completes and replaces this task after each round.
    private long _storedBytes;
    private long _pendingBytes;
    private bool _isFull;
    private bool _isClosed;

    static LocalStore() => ClientTelemetry.Meter.CreateObservableGauge(
        "store-waiting-records",
        () => All.Keys.Select(store => new Measurement<long>(
            store.WaitingRecords, new KeyValuePair<string, object?>("messaging.client.id", store._client.Options.ClientId))),
        "{record}", "Records in the local store that have not yet been delivered to a broker");

    /// <summary><see cref="StorePackage"/> calls this constructor.</summary>
    internal LocalStore(KafkaClient client) : this(client, new(client.Options.Settings))
    {
    }

    internal LocalStore(KafkaClient client, LocalStoreOptions options)
    {
        _client = client;
        _options = options;
        _time = client.Options.Time;
        _logger = client.Options.Logging.CreateLogger<LocalStore>();
        Interceptors = new(options.Interceptors, _logger);
        // Forwarded records are deleted at once, but only whole files. So a file is a small part of the store.
        _config = new()
        {
            SegmentBytes = (int)Math.Clamp(options.MaxBytes / 8, 1 << 10, 16 << 20),
            RetentionBytes = 0,
            FileDeleteDelayMs = 0,
        };
        var id = new TopicId(new UInt128((ulong)Random.Shared.NextInt64(), (ulong)Random.Shared.NextInt64()));
        _directory = LogDirectory.Open(options.Files, options.Directory, new("local-store", new BrokerId(0), id), _logger);
        try
        {
            foreach (var found in _directory.Found) Open(found.Partition);
        }
        catch
        {
            _stopping.Cancel();
            _directory.Dispose();
            foreach (var queue in _queues.Values) queue.Dispose();
            throw;
        }
        _writer = Task.Run(WriteAsync);
        All[this] = true;
    }

    internal Interceptors Interceptors { get; }

    /// <summary>
    /// The number of records not yet delivered to the brokers. While a partition has no leader, this also counts later records for the
    /// topic's other partitions.
    /// </summary>
    public long WaitingRecords
    {
        get
        {
            lock (_lock)
                return _queues.Values.Sum(queue => queue.Name.Topic == Refused ? 0 : queue.StoredEnd - queue.Forwarded);
        }
    }

    /// <summary>
    /// The number of records that the brokers rejected and that could not be dead-lettered. They remain in the <c>__refused-0</c>
    /// directory, where you can inspect them with <c>actorbroker log dump</c>.
    /// </summary>
    public long RejectedRecords
    {
        get
        {
            lock (_lock) return _queues.TryGetValue(new(Refused, 0), out var queue) ? queue.Journal.LogEndOffset.Value : 0;
        }
    }

    /// <summary>Returns the store of a client. The client opens the store when it starts, and closes it when it is disposed.</summary>
    /// <exception cref="InvalidOperationException"><c>store.dir</c> is not set.</exception>
    public static LocalStore Get(ActorBrokerClient client) =>
        client.Store as LocalStore ?? throw new InvalidOperationException("Set store.dir to the directory where records should be stored");

    /// <summary>Creates a typed producer that writes to this store. The producer does not need to be disposed.</summary>
    public StoreAndForwardProducer<T> CreateProducer<T>(IAsyncSerializer<T>? serializer = null) =>
        new(this, serializer ?? Serializers.Default<T>());

    /// <summary>Waits until all previously stored records have been delivered to the brokers.</summary>
    public async Task FlushAsync(CancellationToken cancellation = default)
    {
        List<(LocalQueue Queue, Offset End)> stored;
        lock (_lock) stored = [.. _queues.Values.Where(q => q.Name.Topic != Refused).Select(q => (q, q.StoredEnd))];
        while (true)
        {
            Task progress;
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_isClosed, this);
                progress = _progress.Task;
            }
            if (stored.TrueForAll(s => s.Queue.Forwarded >= s.End)) return;
            await progress.WaitAsync(cancellation);
        }
    }

    /// <summary>Stops immediately. Undelivered records are sent when the store is reopened.</summary>
    public async ValueTask DisposeAsync()
    {
        Task[] forwarders;
        lock (_lock)
        {
            if (_isClosed) return;
            _isClosed = true;
            forwarders = [.. _forwarders];
        }
        All.TryRemove(this, out _);
        await _stopping.CancelAsync();
        await Task.WhenAll(forwarders);
        _work.Complete();
        await _writer;
        _progress.SetResult(); // Its waiters see that the store is closed.
        try
        {
            _directory.Close(clean: true);
        }
        catch (LogStorageException e)
        {
            Log.WriteFailed(_logger, e, _options.Directory); // The next start checks the files.
        }
        foreach (var queue in _queues.Values) queue.Dispose();
    }

    /// <summary>Stores a record. The method copies the record before it returns.</summary>
    /// <returns>A task that completes when the record is stored.</returns>
    internal Task StoreAsync(in ProducerRecord record, CancellationToken cancellation)
    {
        if (TopicNames.Problem(record.Topic) is { } problem) throw new KafkaException(ErrorCode.InvalidTopicException, problem);
        if (record.Topic == Refused) throw new KafkaException(ErrorCode.InvalidTopicException,
            $"The name '{Refused}' is reserved for rejected records");
        ArgumentOutOfRangeException.ThrowIfNegative(record.Partition ?? 0);
        if (record.MaxBytes > Math.Min(MaxRecordBytes, _options.MaxBytes))
            throw new KafkaException(ErrorCode.MessageTooLarge, $"The record is too large for the local store ({record.MaxBytes} bytes)");
        return TryStore(record) ?? WaitAndStoreAsync(record.Copy(), cancellation);
    }

    /// <returns>A task that completes when the record is stored, or null if there is no room.</returns>
    private Task? TryStore(in ProducerRecord record)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            _isFull = _storedBytes + _pendingBytes + record.MaxBytes > _options.MaxBytes;
            return _isFull || _pendingBytes >= MaxPendingBytes ? null : Add(LocalQueue.NameOf(record.Topic, record.Partition), record);
        }
    }

    private async Task WaitAndStoreAsync(ProducerRecord record, CancellationToken cancellation)
    {
        var started = _time.GetTimestamp();
        while (true)
        {
            Task progress;
            lock (_lock) progress = _progress.Task;
            if (TryStore(record) is { } stored)
            {
                await stored;
                return;
            }
            _work.Set(); // The writer deletes what is forwarded.
            await WaitForRoomAsync(progress, _options.MaxBlock - _time.GetElapsedTime(started), cancellation);
        }
    }

    private async Task WaitForRoomAsync(Task progress, TimeSpan left, CancellationToken cancellation)
    {
        try
        {
            await progress.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, _time, cancellation);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException(
                $"Local store '{_options.Directory}' is full (store.max.bytes = {_options.MaxBytes}), and the brokers did not accept "
                + $"enough records within max.block.ms = {_options.MaxBlock.TotalMilliseconds}");
        }
    }

    /// <summary>Adds a record to a queue. The caller must hold the lock.</summary>
    /// <returns>A task that completes when the record is stored.</returns>
    private Task Add(TopicPartition name, in ProducerRecord record)
    {
        var queue = _queues.TryGetValue(name, out var known) ? known : Open(name);
        var before = queue.PendingBytes;
        var stored = queue.Add(record, _time.GetUtcNow().ToUnixTimeMilliseconds());
        _pendingBytes += queue.PendingBytes - before;
        _work.Set();
        return stored;
    }

    private LocalQueue Open(TopicPartition name)
    {
        var queue = new LocalQueue(_directory, _options.Files, name, _config, _time.GetUtcNow().ToUnixTimeMilliseconds(), _logger);
        _queues[name] = queue;
        _storedBytes += queue.Journal.SizeBytes;
        if (name.Topic == Refused) return queue;
        if (queue.StoredEnd - queue.Forwarded is > 0 and var waiting)
            Log.Found(_logger, _options.Directory, waiting, name.Topic);
        var forwarder = new Forwarder(_client, queue, _options.Codec, StoreRefusedAsync, _work.Set, _logger);
        _forwarders.Add(Task.Run(() => forwarder.RunAsync(_stopping.Token)));
        return queue;
    }

    /// <summary>The only loop that changes the logs. Records that are added while it writes are written together in its next
    /// round.</summary>
    private async Task WriteAsync()
    {
        while (await _work.WaitAsync())
        {
            LocalQueue[] queues;
            List<(LocalQueue Queue, List<PendingBatch> Batches)> pending = [];
            var bytes = 0L;
            bool isFull;
            lock (_lock)
            {
                queues = [.. _queues.Values];
                foreach (var queue in queues)
                {
                    if (queue.PendingBytes == 0) continue;
                    bytes += queue.PendingBytes;
                    pending.Add((queue, queue.TakePending()));
                }
                isFull = _isFull;
            }
            var nowMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var (queue, batches) in pending) queue.Write(batches, _options.Flush, nowMs);
            foreach (var queue in queues) Delete(queue, isFull, nowMs);
            TaskCompletionSource progress;
            lock (_lock)
            {
                _pendingBytes -= bytes;
                _storedBytes = queues.Sum(queue => queue.Journal.SizeBytes);
                progress = _progress;
                _progress = NewSignal();
            }
            progress.SetResult();
        }
    }

    private void Delete(LocalQueue queue, bool isFull, long nowMs)
    {
        try
        {
            if (isFull || queue.Forwarded > queue.Journal.HighWatermark) queue.DeleteForwarded(isFull, nowMs);
        }
        catch (Exception e) // The next round tries again.
        {
            Log.WriteFailed(_logger, e, queue.Journal.Directory);
        }
    }

    /// <summary>Adds a refused record to the dead letters, even if the store is full.</summary>
    private Task StoreRefusedAsync(string topic, RecordBatchBuilder record, ErrorCode code, string? reason)
    {
        var name = _options.DeadLetterTopic is { } deadLetterTopic && deadLetterTopic != topic
            ? LocalQueue.NameOf(deadLetterTopic, null) : new(Refused, 0);
        Log.Refused(_logger, topic, code, reason, name.Topic == Refused ? Path.Combine(_options.Directory, name.ToString()) : name.Topic);
        record.Options = RecordBatchOptions.Default;
        using var reader = RecordBatchReader.Open(record.BuildInPlace().Span, int.MaxValue);
        foreach (var refused in reader)
        {
            var info = DeadLetterInfo.Of(new KafkaException(code, reason)) with { Topic = topic, TimestampMs = refused.TimestampMs };
            var headers = info.ToHeaders(ConsumedRecord.HeadersOf(refused), name.Topic == Refused ? null : name.Topic);
            ReadOnlyMemory<byte>? none = null; // The literal null would become empty bytes.
            var deadLetter = new ProducerRecord(
                name.Topic, refused.HasKey ? refused.Key.ToArray() : none, refused.HasValue ? refused.Value.ToArray() : none, null, headers,
                refused.TimestampMs);
            lock (_lock) return Add(name, deadLetter);
        }
        return Task.CompletedTask;
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
