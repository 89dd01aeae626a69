using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Persistence.Events;
using ActorBroker.Persistence.Snapshots;
using ActorBroker.Persistence.Topics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Persistence.Queries;

/// <summary>Reads the partitions of a plugin's topic, and decodes each record once for all queries. It waits in a fetch, so it does not
/// poll. One caller at a time may use it.</summary>
/// <param name="starts">The first offset of each partition, or <see cref="ReadCursor.NotRead"/> to leave it out.</param>
internal sealed class ChunkReader(KeyedTopic topic, long[] starts) : IAsyncDisposable
{
    /// <summary>An idle reader holds about twice this many bytes for each partition.</summary>
    private const int FetchBytes = 1 << 20;

    /// <summary>The objects of a chunk or a decoded record need about this much memory besides the record's bytes.</summary>
    private const int OverheadBytes = 256;

    /// <summary>The settings of the application's consumers must not make a query wait or skip.</summary>
    private static readonly ConsumerOptions Options = new()
    {
        OffsetReset = OffsetReset.None,
        IsolationLevel = IsolationLevel.ReadUncommitted,
        MaxBufferedBytes = FetchBytes,
        MaxPartitionFetchBytes = FetchBytes,
    };

    private PartitionReader? _reader;

    public async Task<RecordChunk> ReadAsync(CancellationToken cancellation)
    {
        _reader ??= await OpenAsync(cancellation);
        return Decode(await _reader.NextAsync(cancellation) ?? throw new InvalidOperationException("A live reader stopped unexpectedly."));
    }

    public ValueTask DisposeAsync() => _reader?.DisposeAsync() ?? ValueTask.CompletedTask;

    private RecordChunk Decode(FetchedRecords fetched)
    {
        var partition = fetched.Partition.Partition;
        var records = new List<JournalRecord>();
        long bytes = OverheadBytes;
        for (; bytes < FetchBytes && fetched.MoveNext(); fetched.Accept(fetched.Current.Offset))
        {
            if (Decode(partition, fetched.Current) is not { } record) continue;
            records.Add(record);
            bytes += OverheadBytes + fetched.Current.Length;
        }
        return new(partition, fetched.Accepted.Value, records, bytes);
    }

    /// <summary>Events, deletion markers and the catalogs of snapshots have a persistence id as their key.</summary>
    private JournalRecord? Decode(int partition, in RecordView record)
    {
        if (topic.Options.Kind == TopicKind.Journal && StoredEvent.Read(record) is { } stored)
            return new(partition, record.Offset.Value, stored.PersistenceId, stored);
        return record.Key is not [CatalogEntry.PartPrefix, ..] && KeyHeaders.TryRead(record, out var headers) && headers.NeedKey
            ? new(partition, record.Offset.Value, Encoding.UTF8.GetString(record.Key), Event: null)
            : null;
    }

    private async Task<PartitionReader> OpenAsync(CancellationToken cancellation)
    {
        var name = topic.Options.Name;
        var offsets = Enumerable.Range(0, starts.Length).Where(i => starts[i] != ReadCursor.NotRead)
            .ToDictionary(i => new TopicPartition(name, i), i => new Offset(starts[i]));
        // A live reader does not stop at its ends, so it need not look them up.
        var range = new ReadRange(name, offsets) { IsLive = true, Ends = offsets, TopicId = (await topic.OpenAsync(cancellation)).Id };
        return await PartitionReader.OpenAsync(topic.ClientOptions, Options, range, cancellation);
    }
}
