using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>The part of a topic that a <see cref="PartitionReader"/> reads.</summary>
/// <param name="Starts">The partitions to read, each with its first offset, or <see cref="Offset.None"/> for its log start offset. Null
/// means all partitions that exist when the reader opens, from their log start offsets.</param>
internal sealed record ReadRange(string Topic, IReadOnlyDictionary<TopicPartition, Offset>? Starts = null)
{
    /// <summary>The exclusive end of each partition, or null for the high watermarks when the reader opens. With <c>read_committed</c>, the
    /// reader therefore waits for the transactions that are open at that time.</summary>
    public IReadOnlyDictionary<TopicPartition, Offset>? Ends { get; init; }

    /// <summary>Whether the reader continues past the ends and waits for new records.</summary>
    public bool IsLive { get; init; }

    /// <summary>Whether records that compaction has removed cause an <see cref="OffsetGapException"/>.</summary>
    public bool FailsAtGaps { get; init; }

    /// <summary>The id of the topic that the offsets refer to, or None for the id that the topic has when the reader opens.</summary>
    public TopicId TopicId { get; init; }
}

/// <summary>Reads partitions of one topic without a group, either up to fixed ends or live. It fetches by topic id, so it never
/// returns records of a re-created topic. One caller at a time may use it.</summary>
/// <remarks>The reader has its own connections, because a broker responds to the requests of a connection in order and a fetch
/// waits.</remarks>
internal sealed class PartitionReader : IAsyncDisposable
{
    private readonly KafkaClient _client;
    private readonly RecordConsumer _consumer;
    private readonly ReadRange _range;

    private PartitionReader(ClientOptions client, ConsumerOptions options, ReadRange range)
    {
        _client = new(client);
        _consumer = new(_client, options with { GroupId = null, AutoCommit = false, CommitsOnReceipt = false });
        _range = range;
        TopicId = range.TopicId;
    }

    public TopicId TopicId { get; private set; }

    /// <summary>The first offset of each partition of the range.</summary>
    public Dictionary<TopicPartition, Offset> Starts { get; private set; } = [];

    /// <summary>The end of each partition of the range. For a live reader, it separates the old records from the new ones.</summary>
    public Dictionary<TopicPartition, Offset> Ends { get; private set; } = [];

    /// <summary>The partitions that had not reached their ends at the last read.</summary>
    public IReadOnlyCollection<TopicPartition> Unfinished => _consumer.Assigned;

    /// <param name="options">The isolation level, the buffer sizes, and what happens if an offset is out of range. The settings for groups
    /// and commits do not apply.</param>
    /// <exception cref="KafkaException">The topic or a partition does not exist, or access was denied.</exception>
    /// <exception cref="TopicRecreatedException">The topic does not have the id of <paramref name="range"/>.</exception>
    public static async Task<PartitionReader> OpenAsync(
        ClientOptions client, ConsumerOptions options, ReadRange range, CancellationToken cancellation)
    {
        var reader = new PartitionReader(client, options, range);
        try
        {
            await reader.StartAsync(cancellation).ConfigureAwait(false);
            return reader;
        }
        catch // The caller gets no reader to dispose.
        {
            await reader.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Waits for records of one partition. The caller accepts each record that it has handled, and gets the others again. The
    /// result may contain no record, for example if it only covers transaction markers.</summary>
    /// <returns>The records, which are valid until the next call, or null when all partitions have reached their ends.</returns>
    /// <exception cref="TopicRecreatedException">The topic was deleted and created again.</exception>
    /// <exception cref="KafkaException">An offset is out of range, or a broker returned an error that is not retriable.</exception>
    public ValueTask<FetchedRecords?> NextAsync(CancellationToken cancellation) => NextAsync(Timeout.InfiniteTimeSpan, cancellation);

    /// <exception cref="TimeoutException">No records arrived for <c>default.api.timeout.ms</c>, for example because the topic was
    /// deleted.</exception>
    /// <inheritdoc cref="NextAsync(CancellationToken)"/>
    public async ValueTask<FetchedRecords?> NextOrTimeoutAsync(CancellationToken cancellation) =>
        await NextAsync(_client.Options.RetryTimeout, cancellation).ConfigureAwait(false)
        ?? (Unfinished.Count == 0 ? null : throw new TimeoutException($"Timed out reading topic '{_range.Topic}'."));

    /// <returns>The records, or null at the end or if none arrived within <paramref name="maxWait"/>. See
    /// <see cref="Unfinished"/>.</returns>
    /// <inheritdoc cref="NextAsync(CancellationToken)"/>
    public async ValueTask<FetchedRecords?> NextAsync(TimeSpan maxWait, CancellationToken cancellation)
    {
        var time = _client.Options.Time;
        var started = time.GetTimestamp();
        while (_range.IsLive || RemoveFinished() > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            if (_consumer.TryNext(out var records))
            {
                if (!_range.IsLive) records.Limit = Ends[records.Partition];
                return records;
            }
            var readable = _consumer.Partitions.IsReadable;
            var left = maxWait - time.GetElapsedTime(started);
            if (maxWait == Timeout.InfiniteTimeSpan) await readable.WaitAsync(cancellation).ConfigureAwait(false);
            else if (left > TimeSpan.Zero) await readable.WaitAsync(left, time, cancellation).ConfigureAwait(false);
            else break;
        }
        return null;
    }

    /// <summary>Requests the topic's metadata. An idle live reader can call this to notice new partitions.</summary>
    /// <exception cref="TopicRecreatedException">The topic was deleted and created again.</exception>
    /// <exception cref="KafkaException">The topic did not exist until the retries ended.</exception>
    public async Task<MetadataResponse.Topic> CheckTopicAsync(CancellationToken cancellation)
    {
        var topic = await Retry.RunAsync(_client.Options, DescribeAsync, cancellation).ConfigureAwait(false);
        if (!TopicId.IsNone && topic.TopicId != TopicId) throw new TopicRecreatedException(_range.Topic);
        return topic;
    }

    public async ValueTask DisposeAsync()
    {
        await _consumer.DisposeAsync().ConfigureAwait(false);
        await _client.DisposeAsync().ConfigureAwait(false);
    }

    private async Task StartAsync(CancellationToken cancellation)
    {
        var topic = await CheckTopicAsync(cancellation).ConfigureAwait(false);
        TopicId = topic.TopicId;
        _consumer.Partitions.PinnedTopicId = topic.TopicId;
        Starts = _range.Starts?.ToDictionary()
            ?? topic.Partitions.ToDictionary(partition => new TopicPartition(_range.Topic, partition.Index), _ => Offset.None);
        var unknown = Starts.Keys.Where(partition => Starts[partition].IsNone);
        foreach (var (partition, start) in await ListAsync(unknown, OffsetQueries.Earliest).ConfigureAwait(false))
            Starts[partition] = start;
        Ends = _range.Ends?.ToDictionary() ?? await ListAsync(Starts.Keys, OffsetQueries.Latest).ConfigureAwait(false);
        var unread = Starts.Where(start => _range.IsLive || start.Value < Ends[start.Key]).ToDictionary();
        await _consumer.AssignAsync(unread, cancellation).ConfigureAwait(false);
        if (_range.FailsAtGaps)
            foreach (var (partition, start) in unread)
                _consumer.Partitions.Change(partition, assigned =>
                {
                    assigned.FailsAtGapsFrom = start;
                    assigned.Seek(start); // This drops any records that were fetched without the check.
                });

        Task<Dictionary<TopicPartition, Offset>> ListAsync(IEnumerable<TopicPartition> partitions, long timestamp) =>
            OffsetQueries.ListAsync(_client, partitions.ToDictionary(partition => partition, _ => timestamp), cancellation);
    }

    /// <summary>Stops fetching the partitions that have reached their ends.</summary>
    /// <returns>The number of other partitions.</returns>
    private int RemoveFinished()
    {
        var finished = _consumer.Partitions.Offsets(p => p.Position >= Ends[p.Id] ? p.Position : Offset.None);
        if (finished.Count > 0) _consumer.Partitions.Remove(finished.Keys);
        return Unfinished.Count;
    }

    private async Task<MetadataResponse.Topic> DescribeAsync(CancellationToken cancellation) =>
        (await _client.RefreshAsync([_range.Topic], cancellation).ConfigureAwait(false)).RequireTopic(_range.Topic);
}

/// <summary>A topic has a new id, so the offsets of a reader no longer apply.</summary>
internal sealed class TopicRecreatedException(string topic)
    : InvalidOperationException($"Topic '{topic}' was deleted and re-created, so its offsets are invalid. Restart the application.");
