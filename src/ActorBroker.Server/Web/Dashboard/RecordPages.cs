using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Records;
using ActorBroker.Server.Schemas;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Reads some records of a topic at a time, so that no log is too large for it.</summary>
internal sealed class RecordPages(KafkaClient client, ClusterObserver observer, RecordRows rows, SchemaDecoder schemas)
{
    public const int MaxRecords = 500;

    private const int FetchBytes = 64 << 10;

    /// <summary>At most this part of the time is spent on all live views together, however many are open.</summary>
    private const double MaxTailLoad = 0.1;

    /// <summary>A live view skips records if more have arrived than this in a partition since the last look.</summary>
    private const int MaxBehind = 100;

    private static readonly TimeSpan TailInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxTailInterval = TimeSpan.FromSeconds(5);

    /// <summary>A page ends after this time, for example in a long run of aborted records. It says where the next one continues.</summary>
    private static readonly TimeSpan PageTime = TimeSpan.FromSeconds(3);

    private static int _tails;

    private TimeProvider Time => client.Options.Time;

    /// <param name="partition">The partition, or null for all partitions.</param>
    /// <param name="from">The first record. <see cref="ScanBound.Latest"/> means the last page.</param>
    /// <exception cref="KafkaException">The topic or partition does not exist, or the user may not read it.</exception>
    public async Task<PageRows.Records> ReadAsync(string topic, int? partition, ScanBound from, int take, CancellationToken cancellation)
    {
        var offsets = await TopicOffsets.ReadAsync(client, topic, partition is { } only ? [only] : null, cancellation);
        var each = Math.Max(1, take / Math.Max(1, offsets.Ends.Count(end => end.Value > offsets.Starts[end.Key])));
        var starts = await offsets.ResolveAsync(from, otherwise: offsets.Starts, cancellation);
        if (from == ScanBound.Latest) starts = StepBack(starts);

        var page = new Page(Time.GetTimestamp(), [], [.. offsets.Unavailable.Select(Unavailable)]);
        var next = new Dictionary<TopicPartition, long>();
        foreach (var (id, start) in starts) next[id] = await AddAsync(page, ScanOf(id, start, offsets.Ends[id]), each, cancellation);
        return new(
            page.Sorted, Cursor(next), Cursor(StepBack(starts)), IsStart: starts.All(start => start.Value <= offsets.Starts[start.Key]),
            IsEnd: next.All(position => position.Value >= offsets.Ends[position.Key]), page.FirstWarnings);

        Dictionary<TopicPartition, long> StepBack(Dictionary<TopicPartition, long> positions) =>
            positions.ToDictionary(position => position.Key, position => Math.Max(offsets.Starts[position.Key], position.Value - each));
    }

    /// <summary>Follows the records that arrive from now on.</summary>
    public async IAsyncEnumerable<string> TailAsync(string topic, int? partition, [EnumeratorCancellation] CancellationToken cancellation)
    {
        int[]? partitions = partition is { } only ? [only] : null;
        var positions = (await TopicOffsets.ReadAsync(client, topic, partitions, cancellation)).Ends;
        yield return Json(new(0, [], []), skipped: 0); // The first event says that the view shows all records from now on.
        Interlocked.Increment(ref _tails);
        try
        {
            for (var pause = TailInterval; ;)
            {
                await Task.Delay(pause, Time, cancellation);
                var offsets = await TopicOffsets.ReadAsync(client, topic, partitions, cancellation);
                var page = new Page(Time.GetTimestamp(), [], [.. offsets.Unavailable.Select(Unavailable)]);
                var skipped = 0L;
                foreach (var (id, end) in offsets.Ends)
                {
                    var position = positions.GetValueOrDefault(id, end);
                    var start = Math.Max(position, end - MaxBehind);
                    skipped += start - position;
                    positions[id] = await AddAsync(page, ScanOf(id, start, end), MaxBehind, cancellation);
                }
                var wanted = Time.GetElapsedTime(page.Began) * Volatile.Read(ref _tails) / MaxTailLoad;
                pause = TimeSpan.FromTicks(Math.Clamp(wanted.Ticks, TailInterval.Ticks, MaxTailInterval.Ticks));
                if (page.Rows.Count + page.Warnings.Count > 0) yield return Json(page, skipped);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _tails);
        }

        string Json(Page page, long skipped) => JsonSerializer.Serialize(
            new PageRows.Records(page.Sorted, Cursor(positions), "", IsStart: true, IsEnd: true, page.FirstWarnings, skipped),
            PageJson.Default.Records);
    }

    /// <inheritdoc cref="OneAsync" path="/exception"/>
    public async Task<PageRows.RecordDetails> DetailsAsync(TopicPartition partition, long offset, CancellationToken cancellation)
    {
        var record = await OneAsync(partition, offset, cancellation);
        var schemaProblem = await schemas.LoadAsync(record, cancellation);
        await observer.LoadAsync(cancellation);
        var readers = observer.Read(history => (history.Topics.GetValueOrDefault(partition.Topic)?.Readers ?? [])
            .OrderBy(reader => reader.Key, StringComparer.Ordinal).Take(RowQuery.MaxRows).Select(reader => new PageRows.Reader(
                reader.Consumer.Name, reader.Consumer.Noun, ClusterProblems.PageOf(reader),
                reader.Progress.TryGetValue(partition, out var progress) ? progress.Offset > offset : null)).ToArray());
        return rows.DetailsOf(record, readers, schemaProblem);
    }

    /// <exception cref="BadHttpRequestException">The log has no committed record at this offset.</exception>
    /// <exception cref="KafkaException">The partition does not exist, is corrupt or unavailable, or the user may not read it.</exception>
    public async Task<ConsumedRecord> OneAsync(TopicPartition partition, long offset, CancellationToken cancellation)
    {
        var offsets = await TopicOffsets.ReadAsync(client, partition.Topic, [partition.Partition], cancellation);
        if (offsets.Unavailable.Count > 0) throw new KafkaException(ErrorCode.LeaderNotAvailable, Unavailable(partition));
        ConsumedRecord? found = null;
        try
        {
            if (offset >= offsets.Starts[partition] && offset < offsets.Ends[partition])
                await new PartitionScan(client, partition, offset, offset + 1).StepAsync(maxBytes: 1, Keep, cancellation);
        }
        catch (CorruptRecordException e)
        {
            throw new KafkaException(ErrorCode.CorruptMessage, e.Message);
        }
        var why = offset < offsets.Starts[partition] ? "It was deleted."
            : offset >= offsets.Ends[partition] ? "It has not been written or committed yet."
            : "It was compacted away, was aborted, or is a transaction marker.";
        return found ?? throw new BadHttpRequestException(
            $"{partition} has no record at offset {offset}. {why}", StatusCodes.Status404NotFound);

        bool Keep(FetchedRecords fetched)
        {
            found = ConsumedRecord.Copy(fetched);
            return false;
        }
    }

    private static string Unavailable(TopicPartition partition) => $"{partition} can't be read because it has no available leader.";

    private static string Cursor(Dictionary<TopicPartition, long> positions) =>
        ScanBound.TextOf(positions.Select(position => (position.Key.Partition, position.Value)));

    private PartitionScan ScanOf(TopicPartition partition, long start, long end) =>
        new(client, partition, start, end) { Schemas = schemas };

    /// <summary>Adds the records of a partition to the page, as long as it has space and time.</summary>
    /// <returns>The offset at which the next page begins.</returns>
    private async Task<long> AddAsync(Page page, PartitionScan scan, int take, CancellationToken cancellation)
    {
        var limit = Math.Min(page.Rows.Count + take, MaxRecords);
        while (!scan.IsDone && page.Rows.Count < limit && Time.GetElapsedTime(page.Began) < PageTime)
        {
            try
            {
                await scan.StepAsync(FetchBytes, Add, cancellation);
            }
            catch (CorruptRecordException e)
            {
                page.Warnings.Add($"{scan.Partition} has corrupt records at offsets {e.Offset} to {e.NextOffset - 1}.");
            }
        }
        if (scan.SchemaProblem is { } problem && !page.Warnings.Contains(problem)) page.Warnings.Add(problem);
        return scan.Position;

        bool Add(FetchedRecords fetched)
        {
            page.Rows.Add(rows.RowOf(ConsumedRecord.Copy(fetched)));
            return page.Rows.Count < limit;
        }
    }

    /// <summary>The records of one response.</summary>
    /// <param name="Began">The timestamp at which reading began.</param>
    private sealed record Page(long Began, List<PageRows.Record> Rows, List<string> Warnings)
    {
        public PageRows.Record[] Sorted => [.. Rows.OrderBy(row => row.Time).ThenBy(row => row.Partition).ThenBy(row => row.Offset)];

        public string[] FirstWarnings => [.. Warnings.Take(10)];
    }
}
