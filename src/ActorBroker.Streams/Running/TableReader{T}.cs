using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Streams.Serialization;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Running;

/// <summary>Follows a compacted topic in the background. After a failure, or if the topic has new partitions or a new id, it reads the
/// topic into a new dictionary, which replaces the old one when it is complete.</summary>
internal sealed class TableReader<T> : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly KafkaClient _client;
    private readonly string _topic;
    private readonly ValueCodec<T> _serializer;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private volatile Content _content = new(new(""), new());
    private volatile Exception? _failure;

    /// <summary>The number of responses that were read into dictionaries before these were complete.</summary>
    private long _loaded;

    /// <summary>This task completes when the reader has made progress, and a new one replaces it.</summary>
    private TaskCompletionSource _progress = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private TableReader(ClientOptions options, string topic, ValueCodec<T> serializer)
    {
        _client = new(options);
        _topic = topic;
        _serializer = serializer;
        _log = options.Logging.CreateLogger<Table<T>>();
    }

    public TableRows<T> Rows =>
        _stop.IsCancellationRequested ? throw new ObjectDisposedException($"Table '{_topic}'") : _content.Rows;

    public static async Task<TableReader<T>> OpenAsync(
        ClientOptions options, string topic, ValueCodec<T> serializer, CancellationToken cancellation)
    {
        var reader = new TableReader<T>(options, topic, serializer);
        try
        {
            var setup = new TopicSetup(reader._client);
            await setup.EnsureAsync(topic, TopicSetup.Compacted(partitions: null), cancellation).ConfigureAwait(false);
            await setup.RequireCompactedAsync(topic, cancellation).ConfigureAwait(false);
            reader._running = Task.Run(reader.RunAsync, CancellationToken.None);
            await reader.CatchUpAsync(cancellation).ConfigureAwait(false);
            return reader;
        }
        catch // The caller gets no table that it could dispose.
        {
            await reader.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        var topic = await new TopicSetup(_client).DescribeAsync(_topic, cancellation).ConfigureAwait(false);
        var ends = await CommittedReader.EndsAsync(_client, PartitionsOf(topic), cancellation).ConfigureAwait(false);
        await WaitAsync(ends, cancellation, topic.TopicId).ConfigureAwait(false);
    }

    /// <param name="id">The id that the topic must have, or None for any.</param>
    public async Task WaitAsync(Dictionary<TopicPartition, Offset> ends, CancellationToken cancellation, TopicId id = default)
    {
        var time = _client.Options.Time;
        var since = _client.Options.Time.GetTimestamp();
        var last = -1L;
        while (true)
        {
            var progress = Volatile.Read(ref _progress).Task;
            var content = _content;
            ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
            if ((id.IsNone || id == content.Id) && content.Has(ends)) return;
            if (_failure is KafkaException { IsRetriable: false } refused) throw new KafkaException(refused.Code, cause: refused);
            // Records of other partitions are no progress for this caller, unless the table is being loaded.
            var reached = Volatile.Read(ref _loaded) + ends.Keys.Sum(partition => content.Positions.GetValueOrDefault(partition).Value);
            if (reached != last)
            {
                since = time.GetTimestamp();
                last = reached;
            }
            else if (time.GetElapsedTime(since) >= _client.Options.RetryTimeout)
                throw new TimeoutException($"Table '{_topic}' is not making progress. An open transaction may be blocking it.", _failure);
            // A timeout only repeats the checks above.
            await progress.WaitAsync(CheckInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested) return;
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        Pulse();
        await _client.DisposeAsync().ConfigureAwait(false);
    }

    private static IEnumerable<TopicPartition> PartitionsOf(MetadataResponse.Topic topic) =>
        topic.Partitions.Select(partition => new TopicPartition(topic.Name!, partition.Index));

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
            try
            {
                await FollowAsync().ConfigureAwait(false);
            }
            catch (TopicRecreatedException)
            {
                // The next iteration loads the new topic.
            }
            catch (Exception e) // The table keeps its values, and waiting callers get the cause.
            {
                if (_stop.IsCancellationRequested) return;
                Log.TableFailed(_log, _topic, e.Message);
                _failure = e;
                Pulse();
                await Task.Delay(CheckInterval, _client.Options.Time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
    }

    /// <summary>Returns when the topic has new partitions.</summary>
    private async Task FollowAsync()
    {
        var reader = await CommittedReader.OpenAsync(_client.Options, new(_topic) { IsLive = true }, _stop.Token).ConfigureAwait(false);
        await using var closing = reader.ConfigureAwait(false);
        var content = new Content(new(_topic), new(reader.Starts)) { Id = reader.TopicId };
        var time = _client.Options.Time;
        var ends = reader.Ends;
        for (var checkedAt = time.GetTimestamp(); ; _stop.Token.ThrowIfCancellationRequested())
        {
            if (_content != content && content.Has(reader.Ends))
            {
                _content = content;
                _failure = null;
            }

            Pulse();
            if (time.GetElapsedTime(checkedAt) >= CheckInterval)
            {
                var now = await reader.CheckTopicAsync(_stop.Token).ConfigureAwait(false);
                if (now.Partitions.Length > reader.Starts.Count) return;
                checkedAt = time.GetTimestamp();
                if (content.Rows.HasTombstones && content.Has(ends))
                {
                    content.Rows.ExpireTombstones();
                    ends = await CommittedReader.EndsAsync(_client, ends.Keys, _stop.Token).ConfigureAwait(false);
                }
            }
            if (await reader.NextAsync(CheckInterval, _stop.Token).ConfigureAwait(false) is { } records) Apply(content, records);
        }
    }

    private void Apply(Content content, FetchedRecords records)
    {
        var hadScatteredKeys = content.Rows.HasScatteredKeys;
        while (records.MoveNext())
        {
            var record = records.Current;
            // A compacted topic refuses records without a key, but may have some from before it was compacted.
            if (!record.HasKey) Log.Unreadable(_log, records.Partition, record.Offset.Value, "The record has no key.");
            else content.Rows.Apply(new RecordKey(record.Key), Read(records));
            records.Accept(record.Offset);
        }
        if (content.Rows.HasScatteredKeys && !hadScatteredKeys) Log.ScatteredKeys(_log, _topic);
        content.Positions[records.Partition] = records.Accepted;
        if (_content != content) Interlocked.Increment(ref _loaded);
    }

    private Row<T> Read(FetchedRecords records)
    {
        var record = records.Current;
        var row = new Row<T>(records.Partition.Partition, record.TimestampMs, Hash: null, Content: default);
        if (!record.HasValue) return row;
        var hash = new HashCode();
        hash.AddBytes(record.Value);
        row = row with { Hash = hash.ToHashCode() };
        try
        {
            var value = _serializer.UsesHeaders
                ? _serializer.Read(record.Value.ToArray(), ConsumedRecord.HeadersOf(record))
                : _serializer.Deserialize(record.Value);
            return row with { Content = value };
        }
        catch (Exception e) // The user's serializer may throw anything. The key's previous value is outdated, so it must not stay.
        {
            Log.Unreadable(_log, records.Partition, record.Offset.Value, e.Message);
            var error = new DeserializationException(
                records.Partition, record.Offset.Value, record.Key.ToArray(), record.Value.ToArray(), e);
            return row with { Error = error };
        }
    }

    private void Pulse() =>
        Interlocked.Exchange(ref _progress, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private sealed class Content(TableRows<T> rows, ConcurrentDictionary<TopicPartition, Offset> positions)
    {
        public TopicId Id { get; init; }

        public TableRows<T> Rows => rows;

        /// <summary>The offset after the applied records of each partition.</summary>
        public ConcurrentDictionary<TopicPartition, Offset> Positions => positions;

        public bool Has(Dictionary<TopicPartition, Offset> ends) =>
            ends.All(end => positions.TryGetValue(end.Key, out var position) && position >= end.Value);
    }
}
