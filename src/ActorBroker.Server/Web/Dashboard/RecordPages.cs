using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Web.Rest;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Reads some records of a topic at a time, so that no log is too large for it.</summary>
internal sealed class RecordPages(KafkaClient client)
{
    public const int MaxRecords = 500;

    /// <summary>A search reads whole megabytes, a live view only some records.</summary>
    private const int FetchBytes = 1 << 20, TailFetchBytes = 1 << 16;

    /// <summary>The limit for all keys, values and headers of a page, so that many pages fit into memory. Only the last record may exceed
    /// it.</summary>
    private const int MaxPageCharacters = 1 << 20;

    /// <summary>At most this part of the time is spent on all live views together, however many are open.</summary>
    private const double MaxTailLoad = 0.1;

    /// <summary>A live view skips records if more have arrived than this in a partition since the last look.</summary>
    private const int MaxBehind = 100;

    private static readonly TimeSpan TailInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxTailInterval = TimeSpan.FromSeconds(5);

    /// <summary>A search for a key ends after this time. Its result says where the next search continues.</summary>
    private static readonly TimeSpan SearchTime = TimeSpan.FromSeconds(3);

    /// <summary>All searches together use one thread, so that producers have the other threads.</summary>
    private static readonly SemaphoreSlim Decoding = new(1, 1);

    private static int _tails;

    /// <param name="Partition">The partition, or null for all partitions.</param>
    /// <param name="From"><c>earliest</c>, <c>latest</c>, an offset, a time, or <see cref="PageRows.Records.Next"/> of another
    /// page.</param>
    /// <param name="Key">The key of the records to show, or null for all records.</param>
    /// <param name="MaxBytes">The size to which longer keys and values are shortened.</param>
    public sealed record Query(string Topic, int? Partition, string From, string? Key, int Take, int MaxBytes)
    {
        public byte[]? KeyBytes { get; } = Key is null ? null : Encoding.UTF8.GetBytes(Key);
    }

    /// <exception cref="KafkaException">The topic or partition does not exist, or it has no leader.</exception>
    /// <exception cref="Microsoft.AspNetCore.Http.BadHttpRequestException">The start can't be parsed.</exception>
    public async Task<PageRows.Records> ReadAsync(Query query, CancellationToken cancellation)
    {
        var ids = await PartitionsAsync(query, cancellation);
        var starts = await OffsetsAsync(ids, OffsetQueries.Earliest, cancellation);
        var ends = await OffsetsAsync(ids, OffsetQueries.Latest, cancellation);
        var each = Math.Max(1, query.Take / ids.Count);
        var from = await StartsAsync(query, ids, ends, each, cancellation);
        foreach (var id in ids) from[id] = Math.Clamp(from[id], starts[id], ends[id]);

        var page = new Page(client.Options.Time, FetchBytes);
        var next = new Dictionary<TopicPartition, long>();
        foreach (var id in ids)
        {
            // All records with a key may be in one partition.
            var take = query.Key is null ? each : query.Take - page.Rows.Count;
            next[id] = await ReadAsync(id, from[id], ends[id], take, query, page, cancellation);
        }
        return new(
            page.Sorted, Cursor(next), Cursor(ids.ToDictionary(id => id, id => Math.Max(starts[id], from[id] - each))),
            ids.TrueForAll(id => next[id] >= ends[id]));
    }

    /// <summary>Follows the records that arrive from now on.</summary>
    public async IAsyncEnumerable<string> TailAsync(Query query, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var ids = await PartitionsAsync(query, cancellation);
        var positions = await OffsetsAsync(ids, OffsetQueries.Latest, cancellation);
        yield return Json([], 0); // The first event says that the view shows all records from now on.
        Interlocked.Increment(ref _tails);
        try
        {
            for (var pause = TailInterval; ;)
            {
                await Task.Delay(pause, client.Options.Time, cancellation);
                var page = new Page(client.Options.Time, TailFetchBytes);
                var skipped = 0L;
                foreach (var (id, end) in await OffsetsAsync(ids, OffsetQueries.Latest, cancellation))
                {
                    var start = Math.Max(positions[id], end - MaxBehind);
                    skipped += start - positions[id];
                    positions[id] = Math.Max(positions[id], await ReadAsync(id, start, end, MaxBehind, query, page, cancellation));
                }
                pause = page.Elapsed * Volatile.Read(ref _tails) / MaxTailLoad;
                pause = pause < TailInterval ? TailInterval : pause > MaxTailInterval ? MaxTailInterval : pause;
                if (page.Rows.Count > 0) yield return Json(page.Sorted, skipped);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _tails);
        }

        string Json(PageRows.Record[] rows, long skipped) =>
            JsonSerializer.Serialize(new PageRows.Records(rows, Cursor(positions), "", IsEnd: true, skipped), PageJson.Default.Records);
    }

    /// <summary>Adds the records of a partition to the page, as long as it has space and time.</summary>
    /// <returns>The offset at which the next page begins.</returns>
    private async Task<long> ReadAsync(
        TopicPartition id, long from, long end, int take, Query query, Page page, CancellationToken cancellation)
    {
        while (from < end && take > 0 && !page.IsFull && page.Elapsed < SearchTime)
        {
            using var fetched = await FindKeyAsync(id, new(from), query, page, cancellation)
                ?? await RecordTimes.FetchAsync(client, id, new(from), page.FetchBytes, cancellation, IsolationLevel.ReadCommitted);
            if (fetched is null) return from; // Retention has deleted the records meanwhile.
            await Decoding.WaitAsync(cancellation);
            try
            {
                while (take > 0 && !page.IsFull && fetched.MoveNext())
                {
                    var record = fetched.Current;
                    fetched.Accept(record.Offset);
                    if (query.KeyBytes is { } key && !(record.HasKey && record.Key.SequenceEqual(key))) continue;
                    page.Add(RowOf(id, record, query.MaxBytes));
                    take--;
                }
            }
            catch (CorruptRecordException e)
            {
                throw new KafkaException(ErrorCode.CorruptMessage, e.Message);
            }
            finally
            {
                Decoding.Release();
            }
            var next = (fetched.IsAtEnd ? Offset.Max(fetched.Accepted, fetched.End) : fetched.Accepted).Value;
            if (next <= from) return from;
            from = next;
        }
        return from;
    }

    /// <returns>Null if the query has no key, or the topic has no key index.</returns>
    private async Task<FetchedRecords?> FindKeyAsync(TopicPartition id, Offset from, Query query, Page page, CancellationToken cancellation)
    {
        if (query.KeyBytes is not { } key || page.LacksKeyIndex) return null;
        var request = new ReadKeyRequest(id.Topic, id.Partition, key)
        {
            FromOffset = from,
            MaxBytes = page.FetchBytes,
            IsolationLevel = IsolationLevel.ReadCommitted,
        };
        var response = await KeyReads.TryReadAsync(client, request, cancellation);
        page.LacksKeyIndex = response is null;
        return response is null ? null : KeyReads.Open(request, response);
    }

    private static PageRows.Record RowOf(TopicPartition id, RecordView record, int maxBytes) => new(
        id.Partition, record.Offset.Value, record.TimestampMs,
        record.HasKey ? Convert.ToBase64String(record.Key[..Math.Min(record.Key.Length, maxBytes)]) : null,
        record.HasValue ? Convert.ToBase64String(record.Value[..Math.Min(record.Value.Length, maxBytes)]) : null,
        record.HasValue ? record.Value.Length : 0,
        [.. ConsumedRecord.HeadersOf(record)
            .Select(h => new PageRows.Header(h.Key, h.Value is null ? null : Convert.ToBase64String(h.Value)))]);

    private async Task<List<TopicPartition>> PartitionsAsync(Query query, CancellationToken cancellation) =>
        await TopicFlag.RequireAsync(client, "partition", [(query.Topic, query.Partition is { } one ? [one] : null)], cancellation);

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(
        List<TopicPartition> ids, long timestamp, CancellationToken cancellation) =>
        (await OffsetQueries.ListAsync(client, ids.ToDictionary(id => id, _ => timestamp), cancellation, IsolationLevel.ReadCommitted))
        .ToDictionary(o => o.Key, o => o.Value.Value);

    private async Task<Dictionary<TopicPartition, long>> StartsAsync(
        Query query, List<TopicPartition> ids, Dictionary<TopicPartition, long> ends, int each, CancellationToken cancellation)
    {
        if (query.From == "latest") return ids.ToDictionary(id => id, id => ends[id] - each);
        if (long.TryParse(query.From, NumberStyles.None, CultureInfo.InvariantCulture, out var offset))
            return ids.ToDictionary(id => id, _ => offset);
        var found = await ReadPosition.FindAsync(client, query.Topic, query.Partition, query.From, cancellation);
        return ids.ToDictionary(id => id, id => found.TryGetValue(id, out var start) ? start.Value : 0);
    }

    private static string Cursor(Dictionary<TopicPartition, long> positions) =>
        ReadPosition.Next(positions.ToDictionary(p => p.Key, p => new Offset(p.Value)));

    /// <summary>The records that one answer will have.</summary>
    private sealed class Page(TimeProvider time, int fetchBytes)
    {
        private readonly long _began = time.GetTimestamp();
        private int _characters;

        public int FetchBytes => fetchBytes;

        public bool LacksKeyIndex { get; set; }

        public List<PageRows.Record> Rows { get; } = [];

        public PageRows.Record[] Sorted => [.. Rows.OrderBy(r => r.Time).ThenBy(r => r.Partition).ThenBy(r => r.Offset)];

        public TimeSpan Elapsed => time.GetElapsedTime(_began);

        public bool IsFull => _characters >= MaxPageCharacters;

        public void Add(PageRows.Record row)
        {
            Rows.Add(row);
            _characters += (row.Key?.Length ?? 0) + (row.Value?.Length ?? 0) + row.Headers.Sum(h => h.Key.Length + (h.Value?.Length ?? 0));
        }
    }
}
