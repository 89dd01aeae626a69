using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Records;

/// <param name="From">The first record to search. A list of offsets also selects the partitions.</param>
/// <param name="To">The first record not to search.</param>
/// <param name="MaxBytes">The search stops after it has read this many bytes, counted after decompression.</param>
internal sealed record SearchQuery(
    string Topic, RecordFilter Filter, int? Partition, ScanBound From, ScanBound To, long MaxMatches, long MaxBytes);

internal enum SearchState
{
    Running,

    /// <summary>Every readable record of the range was searched.</summary>
    Complete,
    MatchLimit,
    ByteLimit,
}

/// <summary>Searches the partitions of a topic in turn, for the dashboard and for <c>actorbroker search</c>. It reads as an ordinary
/// consumer, so ACLs and quotas apply. This class is not thread-safe.</summary>
internal sealed class RecordSearch
{
    /// <summary>Small enough that a response stays off the large object heap, whose collections would pause the broker's clients.</summary>
    private const int FetchBytes = 64 << 10;
    private const int MaxWarnings = 20;

    /// <summary>Timestamps are not in order, so a search reads up to this far beyond the end of its time range. It is the default
    /// of <c>message.timestamp.after.max.ms</c>, by which a producer's clock may be ahead.</summary>
    private const long MaxDisorderMs = TimeSpan.MillisecondsPerHour;

    /// <summary>An hour of a busy partition would cost too much, so this many consecutive records beyond the range also end it.</summary>
    private const int MaxRecordsBeyond = 10_000;

    private readonly SearchQuery _query;
    private readonly Queue<PartitionScan> _unfinished;
    private readonly long _totalOffsets;
    private readonly Dictionary<TopicPartition, int> _recordsBeyond = [];

    private RecordSearch(SearchQuery query, List<PartitionScan> scans)
    {
        _query = query;
        _unfinished = new(scans.Where(scan => !scan.IsDone));
        _totalOffsets = RemainingOffsets;
    }

    public SearchState State => _unfinished.Count == 0 ? SearchState.Complete
        : Matches >= _query.MaxMatches ? SearchState.MatchLimit
        : Bytes >= _query.MaxBytes ? SearchState.ByteLimit
        : SearchState.Running;

    public long Records { get; private set; }

    public long Bytes { get; private set; }

    public long Matches { get; private set; }

    /// <summary>The part of the range that was searched, from 0 to 1.</summary>
    public double Done => _totalOffsets == 0 ? 1 : 1 - (RemainingOffsets / (double)_totalOffsets);

    /// <summary>The value of <see cref="SearchQuery.From"/> that continues this search, or empty if it is complete.</summary>
    public string Next => ScanBound.TextOf(_unfinished.Select(scan => (scan.Partition.Partition, scan.Position)), _query.From.TimeMs);

    /// <summary>The parts of the range that could not be searched. If there are any, matches may be missing.</summary>
    public List<string> Warnings { get; } = [];

    private long RemainingOffsets => _unfinished.Sum(scan => scan.End - scan.Position);

    /// <exception cref="KafkaException">The topic or the partition does not exist, or the user may not describe the topic.</exception>
    public static async Task<RecordSearch> OpenAsync(KafkaClient client, SearchQuery query, CancellationToken cancellation)
    {
        IReadOnlyCollection<int>? partitions = query.Partition is { } only ? new[] { only } : query.From.Offsets?.Keys;
        var offsets = await TopicOffsets.ReadAsync(client, query.Topic, partitions, cancellation);
        var starts = await offsets.ResolveAsync(query.From, otherwise: offsets.Starts, cancellation);
        var to = query.To.TimeMs is { } toMs ? new(toMs + MaxDisorderMs) : query.To;
        var ends = await offsets.ResolveAsync(to, otherwise: offsets.Ends, cancellation);
        var search = new RecordSearch(query,
        [
            .. starts.OrderBy(start => start.Key.Partition)
                .Select(start => new PartitionScan(client, start.Key, start.Value, ends[start.Key]) { IndexedKey = query.Filter.OnlyKey }),
        ]);
        foreach (var partition in offsets.Unavailable) search.Warn($"{partition} was not searched, because it has no available leader.");
        foreach (var partition in offsets.InTransaction.Where(id => ends[id] == offsets.Ends[id]))
            search.Warn($"{partition} was not searched from offset {ends[partition]} on, because a transaction is still open there.");
        return search;
    }

    /// <summary>Searches one fetch of one partition. The state must be <see cref="SearchState.Running"/>.</summary>
    /// <param name="found">Gets each match.</param>
    /// <exception cref="KafkaException">The user may not read the topic.</exception>
    /// <exception cref="FormatException">The regular expression needs too much time.</exception>
    public async Task StepAsync(Action<ConsumedRecord> found, CancellationToken cancellation)
    {
        Invariant.Holds(State is SearchState.Running);
        var scan = _unfinished.Peek();
        var before = Bytes;
        var beyond = _recordsBeyond.GetValueOrDefault(scan.Partition);
        var isReadable = true;
        try
        {
            var fetchedBytes = await scan.StepAsync(FetchBytes, Visit, cancellation);
            Bytes = Math.Max(Bytes, before + fetchedBytes); // Aborted and tiny records cost more than their contents.
        }
        catch (CorruptRecordException e)
        {
            Warn($"{scan.Partition} has corrupt records at offsets {e.Offset} to {e.NextOffset - 1}, which were skipped.");
        }
        catch (KafkaException e) when (e.IsRetriable || e.Code is ErrorCode.CorruptMessage)
        {
            Warn($"{scan.Partition} was not searched from offset {scan.Position} on: {e.Message}");
            isReadable = false;
        }
        _unfinished.Dequeue();
        _recordsBeyond[scan.Partition] = beyond;
        if (isReadable && !scan.IsDone && beyond < MaxRecordsBeyond) _unfinished.Enqueue(scan);

        bool Visit(FetchedRecords fetched)
        {
            cancellation.ThrowIfCancellationRequested();
            var record = fetched.Current;
            Records++;
            Bytes += record.Length;
            beyond = record.TimestampMs >= _query.To.TimeMs ? beyond + 1 : 0;
            var isOutside = beyond > 0 || record.TimestampMs < _query.From.TimeMs;
            if (isOutside || !_query.Filter.Matches(record)) return Bytes < _query.MaxBytes;
            found(ConsumedRecord.Copy(fetched));
            Matches++;
            return Matches < _query.MaxMatches && Bytes < _query.MaxBytes;
        }
    }

    private void Warn(string text)
    {
        if (Warnings.Count < MaxWarnings) Warnings.Add(text);
        else if (Warnings.Count == MaxWarnings) Warnings.Add("More records could not be searched.");
    }
}
