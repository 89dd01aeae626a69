using ActorBroker.Client;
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

/// <summary>Selects values from the records of a topic, in the order of each partition. A live scan waits in a fetch, so it does not
/// poll.</summary>
/// <param name="from">The first offset of each partition to read.</param>
/// <param name="isLive">False if the scan ends with the records that were committed when it began.</param>
internal sealed class TopicScan<T>(KeyedTopic topic, IReadOnlyDictionary<int, long> from, bool isLive, RecordSelector<T> select)
    : IQueryReader<Scanned<T>>
    where T : class
{
    /// <summary>A query holds about twice this many bytes for each partition while its reader is slow.</summary>
    private const int FetchBytes = 1 << 20;

    /// <summary>The settings of the application's consumers must not make a query wait or skip.</summary>
    private static readonly ConsumerOptions Options = new()
    {
        OffsetReset = OffsetReset.None,
        IsolationLevel = IsolationLevel.ReadUncommitted,
        MaxBufferedBytes = FetchBytes,
        MaxPartitionFetchBytes = FetchBytes,
    };

    private PartitionReader? _reader;

    public async Task<IReadOnlyList<Scanned<T>>?> ReadAsync(CancellationToken cancellation)
    {
        _reader ??= await OpenAsync(cancellation);
        if (await _reader.NextAsync(cancellation) is not { } records) return null;
        var end = _reader.Ends[records.Partition];
        var selected = new List<Scanned<T>>();
        for (; records.MoveNext(); records.Accept(records.Current.Offset))
        {
            var offset = records.Current.Offset;
            if (select(records.Current) is { } value) selected.Add(new(records.Partition.Partition, offset, offset < end, value));
        }
        return selected;
    }

    public ValueTask DisposeAsync() => _reader?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task<PartitionReader> OpenAsync(CancellationToken cancellation)
    {
        var open = await topic.OpenAsync(cancellation);
        var starts = from.ToDictionary(each => new TopicPartition(topic.Options.Name, each.Key), each => new Offset(each.Value));
        var range = new ReadRange(topic.Options.Name, starts) { IsLive = isLive, TopicId = open.Id };
        var reader = await PartitionReader.OpenAsync(topic.ClientOptions, Options, range, cancellation);
        foreach (var (partition, start) in starts)
        {
            if (start <= reader.Ends[partition]) continue;
            await reader.DisposeAsync();
            throw new KafkaException(
                ErrorCode.OffsetOutOfRange, $"{partition} ends at {reader.Ends[partition]}, so the offset {start} is of another journal.");
        }
        return reader;
    }
}
