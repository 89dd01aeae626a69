using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Persistence.Topics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Persistence.Queries;

/// <summary>Returns the value that a query selects from a record, or null to skip the record.</summary>
internal delegate T? RecordSelector<out T>(in RecordView record);

/// <summary>A selected record.</summary>
/// <param name="IsOld">Whether the record was stored before the scan began.</param>
internal readonly record struct Scanned<T>(int Partition, Offset Offset, bool IsOld, T Value);

/// <summary>Reads partitions of a topic in order, by a consumer without a group. A live scan waits in a fetch, so it does not poll. It has
/// connections of its own, because a broker answers the requests of a connection in order.</summary>
/// <param name="from">The first offset of each partition to read.</param>
/// <param name="isLive">False if the scan ends with the records that were committed when it began.</param>
internal sealed class TopicScan<T>(KeyedTopic topic, IReadOnlyDictionary<int, long> from, bool isLive, RecordSelector<T> select)
    : IQueryReader<Scanned<T>>
    where T : class
{
    /// <summary>A query holds about twice this many bytes for each partition while its reader is slow.</summary>
    private const int FetchBytes = 1 << 20;

    private readonly KafkaClient _client = new(topic.ClientOptions);
    private Dictionary<TopicPartition, Offset> _ends = [];
    private HashSet<TopicPartition> _unfinished = [];
    private RecordConsumer? _consumer;

    public async Task<IReadOnlyList<Scanned<T>>?> ReadAsync(CancellationToken cancellation)
    {
        _consumer ??= await StartAsync(cancellation);
        if (_unfinished.Count == 0) return null;
        var records = await _consumer.NextAsync(cancellation);
        var (end, selected) = (_ends[records.Partition], new List<Scanned<T>>());
        for (; records.MoveNext(); records.Accept(records.Current.Offset))
        {
            var offset = records.Current.Offset;
            if ((isLive || offset < end) && select(records.Current) is { } value)
                selected.Add(new(records.Partition.Partition, offset, offset < end, value));
        }
        if (selected.Count > 0) await RequireSameTopicAsync(cancellation);
        if (!isLive && records.Accepted >= end) _unfinished.Remove(records.Partition);
        return selected;
    }

    public async ValueTask DisposeAsync()
    {
        if (_consumer is not null) await _consumer.DisposeAsync();
        await _client.DisposeAsync();
    }

    /// <summary>Fails if the topic was re-created. A consumer fetches by name, so it would continue in the new topic and skip the records
    /// before its offset.</summary>
    private async Task RequireSameTopicAsync(CancellationToken cancellation)
    {
        var id = (await topic.OpenAsync(cancellation)).Id;
        await Retry.RunAsync(_client.Options, token => KeyedTopic.RefreshAsync(_client, topic.Options.Name, id, token), cancellation);
    }

    private async Task<RecordConsumer> StartAsync(CancellationToken cancellation)
    {
        await topic.OpenAsync(cancellation);
        var starts = from.ToDictionary(each => new TopicPartition(topic.Options.Name, each.Key), each => new Offset(each.Value));
        _ends = await OffsetQueries.ListAsync(_client, starts.ToDictionary(each => each.Key, _ => OffsetQueries.Latest), cancellation);
        foreach (var (partition, start) in starts)
            if (start > _ends[partition])
                throw new KafkaException(
                    ErrorCode.OffsetOutOfRange, $"{partition} ends at {_ends[partition]}, so the offset {start} is of another journal.");
        _unfinished = [.. starts.Keys.Where(partition => isLive || starts[partition] < _ends[partition])];
        // The settings of the program's consumers must not make a query wait, commit or skip.
        _consumer = new RecordConsumer(_client, new ConsumerOptions
        {
            AutoCommit = false,
            OffsetReset = OffsetReset.None,
            IsolationLevel = IsolationLevel.ReadUncommitted,
            MaxBufferedBytes = FetchBytes,
            MaxPartitionFetchBytes = FetchBytes,
        });
        await _consumer.AssignAsync(starts.Where(each => _unfinished.Contains(each.Key)).ToDictionary(), cancellation);
        return _consumer;
    }
}
